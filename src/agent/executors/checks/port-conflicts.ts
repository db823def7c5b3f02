// Detects other processes on a task's ports: before the launch, and when a check is answered.

import { setTimeout as sleep } from 'node:timers/promises'
import {
  allStats,
  programName,
  readMark,
  readStat,
  type Stat,
} from '../../machine/processes/process-table.ts'
import { boundSockets, type HostPort, socketsOf } from '../../machine/processes/sockets.ts'

/** The processes of a task that has just ended may need a moment to release their ports. */
const RETRY_DELAYS_MS = [100, 300, 600]

/** A task that runs one of these programs has a daemon start its server, outside of the task. */
const DELEGATING = /^(docker|docker-compose|podman|nerdctl|ctr|systemctl|systemd-run)$/

/**
 * Why a task with these ports cannot be launched; undefined if they are free. Listeners on other
 * addresses than the agent's and the loopback address do not count: the task may not need those.
 */
export async function portConflict(
  ports: readonly HostPort[],
  agentIp: string,
): Promise<string | undefined> {
  for (let retry = 0; ; retry++) {
    const [taken] = await boundSockets(ports, [agentIp, '127.0.0.1', '::1'])
    if (!taken) return undefined
    const delayMs = RETRY_DELAYS_MS[retry]
    if (delayMs === undefined) {
      const { number, protocol } = taken
      return `port ${number}/${protocol} is in use by another process on the agent. Stop that process (see 'ss -lnp sport = :${number}'), leave the port out of the agent's --resources, or start the agent with --no-check_task_ports`
    }
    await sleep(delayMs)
  }
}

/** Finds other processes that answer on the ports of one task. */
export class ListenerCheck {
  readonly #containerId: string
  readonly #pids: () => readonly number[] | Promise<readonly number[]>
  /** By address and port: the sockets that were not foreign. Their owners are searched only once. */
  readonly #accepted = new Map<string, string>()

  constructor(containerId: string, pids: () => readonly number[] | Promise<readonly number[]>) {
    this.#containerId = containerId
    this.#pids = pids
  }

  /** The process that listens there instead of the task; undefined unless that is certain. */
  async foreignOwner(host: string, port: number): Promise<number | undefined> {
    const sockets = await boundSockets([{ number: port, protocol: 'tcp' }], [host])
    const inodes = sockets.map(({ inode }) => inode)
    const key = `${host}:${port}`
    if (inodes.length === 0 || this.#accepted.get(key) === inodes.join()) return undefined
    const owner = await this.#search(inodes)
    if (owner === undefined) this.#accepted.set(key, inodes.join())
    return owner
  }

  async #search(inodes: readonly string[]): Promise<number | undefined> {
    const holds = async (pid: number): Promise<boolean | undefined> =>
      (await socketsOf(pid))?.some(({ inode }) => inodes.includes(inode))
    const members = (await this.#pids()).flatMap(pid => readStat(pid) ?? [])
    if (members.length === 0) return undefined
    for (const { pid } of members) {
      if (DELEGATING.test(programName(pid)) || (await holds(pid)) !== false) return undefined
    }
    // The members may be incomplete: a daemon can leave the task's session and control group, and
    // overwrite its environment. So every owner needs evidence that the task did not start it.
    const taskStart = Math.min(...members.map(({ start }) => Number(start)))
    let owner: number | undefined
    for (const stat of allStats()) {
      if (!(await holds(stat.pid))) continue
      if (!this.#isForeign(stat, taskStart)) return undefined
      owner ??= stat.pid
    }
    return owner
  }

  #isForeign({ pid, start }: Stat, taskStart: number): boolean {
    if (Number(start) < taskStart) return true
    const mark = readMark(pid)
    return !!mark && !mark.includes(this.#containerId)
  }
}
