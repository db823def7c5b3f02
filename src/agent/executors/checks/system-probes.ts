// Real probes: commands in containers, requests and connections to this machine's own addresses.
//
// Tasks are probed at the loopback address: the machine's, or that of the container's own network. Redirects are not followed, because a
// task could send the agent anywhere by them.

import { connects, statusOf } from '../../../actors/system/ask-port.ts'
import type { Logger } from '../../../base/log.ts'
import { commandEnvironment, commandLine } from '../../containers/spec/environment.ts'
import type { Processes } from '../../containers/spec/processes.ts'
import { exitCodeOf } from '../../machine/processes/wait-status.ts'
import { connectWithin } from './connect-within.ts'
import { ListenerCheck, portConflict } from './port-conflicts.ts'
import type { Probe, ProbeResult } from './probe.ts'
import { BoundedProbes, type Probed, type Probes } from './probes.ts'

type Asked = Pick<Processes, 'exec' | 'networkEntrance' | 'pids'>

/** How many probes are made at a time, in total and per framework. A command costs a process. */
const MAX_PROBES = 32
const MAX_PROBES_OF_ONE = 16

/**
 * Probes for all tasks of an agent. `processes` runs commands in their containers. With `ports`,
 * other processes on the ports of tasks are detected (`--check_task_ports`).
 */
export function systemProbes(processes: Asked, ports?: { readonly log: Logger }): Probes {
  const probes = new SystemProbes(processes, ports)
  const bounded = new BoundedProbes(probes, MAX_PROBES, MAX_PROBES_OF_ONE)
  return { ask: (...args) => bounded.ask(...args), ...(ports && { portConflict }) }
}

const OF_SIGNAL = -1

class SystemProbes implements Probes {
  readonly #processes: Asked
  readonly #ports: { readonly log: Logger } | undefined
  readonly #listeners = new WeakMap<Probed, ListenerCheck>()

  constructor(processes: Asked, ports: { readonly log: Logger } | undefined) {
    this.#ports = ports
    this.#processes = processes
  }

  async ask(
    probe: Probe,
    task: Probed,
    stop: AbortSignal,
    begun: () => void,
  ): Promise<ProbeResult | undefined> {
    begun()
    try {
      switch (probe.type) {
        case 'COMMAND':
          return await this.#command(probe, task, stop)
        case 'HTTP': {
          const statusCode = await this.#status(probe, task, stop)
          return (await this.#isForeign(probe.port, task))
            ? undefined
            : { type: 'HTTP', statusCode }
        }
        case 'TCP': {
          const isOpen = await this.#connects(probe, task, stop)
          return { type: 'TCP', succeeded: isOpen && !(await this.#isForeign(probe.port, task)) }
        }
      }
    } catch {
      return undefined
    }
  }

  /** Whether the answer came from a process that took the task's port after the launch. */
  async #isForeign(port: number, task: Probed): Promise<boolean> {
    const { containerId, ownPorts = [] } = task
    if (!this.#ports || !ownPorts.some(({ number }) => number === port)) return false
    const check =
      this.#listeners.get(task) ??
      new ListenerCheck(() => this.#processes.pids?.(containerId) ?? [])
    this.#listeners.set(task, check)
    if (!(await check.isForeign(port))) return false
    const fields = { container_id: containerId, port }
    this.#ports.log.warn(
      fields,
      'a check failed: a process outside of the task listens on its port',
    )
    return true
  }

  async #command(
    { command }: Extract<Probe, { type: 'COMMAND' }>,
    { containerId, env }: Probed,
    stop: AbortSignal,
  ): Promise<ProbeResult | undefined> {
    const whole = commandEnvironment(env, command)
    const spec = { containerId, ...commandLine(command), env: whole, command }
    const waitStatus = await this.#processes.exec?.(spec, stop)
    if (waitStatus === undefined || stop.aborted) return undefined
    return { type: 'COMMAND', exitCode: exitCodeOf(waitStatus) ?? OF_SIGNAL }
  }

  async #status(
    probe: Extract<Probe, { type: 'HTTP' }>,
    { containerId }: Probed,
    stop: AbortSignal,
  ): Promise<number> {
    const page = { ...probe, client: 'mesos-agent' }
    const entrance = this.#processes.networkEntrance?.(containerId)
    if (!entrance) return statusOf(page, stop)
    const socket = await connectWithin(entrance, probe, stop)
    try {
      return await statusOf(page, stop, socket)
    } finally {
      socket.destroy()
    }
  }

  async #connects(
    probe: Extract<Probe, { type: 'TCP' }>,
    { containerId }: Probed,
    stop: AbortSignal,
  ): Promise<boolean> {
    const entrance = this.#processes.networkEntrance?.(containerId)
    if (!entrance) return connects(probe, stop)
    try {
      const socket = await connectWithin(entrance, probe, stop)
      socket.destroy()
      return true
    } catch {
      return false
    }
  }
}
