// Detects other processes on a task's ports: before the launch, and when a check is answered.

import { readlink } from 'node:fs/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { programName } from '../../machine/processes/process-table.ts'
import { boundSockets, type HostPort, socketsOf } from '../../machine/processes/sockets.ts'

/** The processes of a task that has just ended may need a moment to release their ports. */
const RETRY_DELAYS_MS = [100, 300, 600]

/** A task that runs one of these programs has a daemon start its server, outside of the task. */
const DELEGATING = /^(docker|docker-compose|podman|nerdctl|ctr|systemctl|systemd-run)$/

/** Why a task with these ports cannot be launched; undefined if they are free. */
export async function portConflict(ports: readonly HostPort[]): Promise<string | undefined> {
  for (let retry = 0; ; retry++) {
    const [taken] = await boundSockets(ports)
    if (!taken) return undefined
    const delayMs = RETRY_DELAYS_MS[retry]
    if (delayMs === undefined) {
      const { number, protocol } = taken
      return `port ${number}/${protocol} is in use by another process on the agent. Stop that process (see 'ss -lnp sport = :${number}'), or leave the port out of the agent's --resources`
    }
    await sleep(delayMs)
  }
}

/** A listening socket, as an open file of a process. */
interface Listener {
  readonly path: string
  readonly inode: string
}

/** Verifies that one task is what listens on its ports. */
export class ListenerCheck {
  readonly #pids: () => readonly number[]
  /** By port. While the task keeps that socket open, one readlink(2) is all that a check costs. */
  readonly #verified = new Map<number, Listener>()

  constructor(pids: () => readonly number[]) {
    this.#pids = pids
  }

  /** Whether only processes outside of the task listen on a TCP port. False if that is not certain. */
  async isForeign(port: number): Promise<boolean> {
    const known = this.#verified.get(port)
    if (known && (await readlink(known.path).catch(() => '')) === `socket:[${known.inode}]`) {
      return false
    }
    const listeners = (): Promise<string[]> =>
      boundSockets([{ number: port, protocol: 'tcp' }]).then(all => all.map(({ inode }) => inode))
    const inodes = await listeners()
    const pids = inodes.length > 0 ? this.#pids() : []
    for (const pid of pids) {
      const sockets = await socketsOf(pid)
      if (!sockets || DELEGATING.test(programName(pid))) return false
      const own = sockets.find(({ inode }) => inodes.includes(inode))
      if (!own) continue
      this.#verified.set(port, own)
      return false
    }
    // The task may have closed its socket meanwhile, as `nc -l` does after each connection.
    return pids.length > 0 && (await listeners()).some(inode => inodes.includes(inode))
  }
}
