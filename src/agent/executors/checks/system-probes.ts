// Real probes: commands in containers, requests and connections to this machine's own addresses.
//
// Tasks are probed at the loopback address: the machine's, or that of the container's own network. Redirects are not followed, because a
// task could send the agent anywhere by them.

import { probeTcp, probeStatus } from '../../../actors/system/port-probe.ts'
import type { Logger } from '../../../base/log.ts'
import { commandEnvironment, commandLine } from '../../containers/spec/environment.ts'
import type { Processes } from '../../containers/spec/processes.ts'
import { programName } from '../../machine/processes/process-table.ts'
import { exitCodeOf } from '../../machine/processes/wait-status.ts'
import { connectWithin } from './connect-within.ts'
import { ListenerCheck, portConflict } from './port-conflicts.ts'
import type { Probe, ProbeResult } from './probe.ts'
import { BoundedProbes, type ProbeTarget, type Probes } from './probes.ts'

type ContainerAccess = Pick<Processes, 'exec' | 'networkEntrance' | 'pids'>

interface PortChecks {
  readonly agentIp: string
  readonly log: Logger
}

/** How many probes are made at a time, in total and per framework. A command costs a process. */
const MAX_PROBES = 32
const MAX_PROBES_PER_FRAMEWORK = 16

/**
 * Probes for all tasks of an agent. `processes` runs commands in their containers. With `ports`,
 * other processes on the ports of tasks are detected (`--check_task_ports`).
 */
export function systemProbes(processes: ContainerAccess, ports?: PortChecks): Probes {
  const probes = new SystemProbes(processes, ports)
  const bounded = new BoundedProbes(probes, MAX_PROBES, MAX_PROBES_PER_FRAMEWORK)
  return {
    ask: (...args) => bounded.ask(...args),
    ...(ports && { portConflict: wanted => portConflict(wanted, ports.agentIp) }),
  }
}

const SIGNALLED = -1

class SystemProbes implements Probes {
  readonly #processes: ContainerAccess
  readonly #ports: PortChecks | undefined
  readonly #listeners = new WeakMap<ProbeTarget, ListenerCheck>()

  constructor(processes: ContainerAccess, ports: PortChecks | undefined) {
    this.#ports = ports
    this.#processes = processes
  }

  async ask(
    probe: Probe,
    task: ProbeTarget,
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
          return (await this.#foreignListener(probe, task)) ?? { type: 'HTTP', statusCode }
        }
        case 'TCP': {
          const succeeded = await this.#connects(probe, task, stop)
          return (
            (succeeded && (await this.#foreignListener(probe, task))) || { type: 'TCP', succeeded }
          )
        }
      }
    } catch {
      return undefined
    }
  }

  /** The result if the answer came from a process that took the task's port after the launch. */
  async #foreignListener(
    { host, port }: Extract<Probe, { type: 'HTTP' | 'TCP' }>,
    task: ProbeTarget,
  ): Promise<ProbeResult | undefined> {
    const { containerId, ownPorts = [] } = task
    if (!this.#ports || !ownPorts.some(({ number }) => number === port)) return undefined
    const check =
      this.#listeners.get(task) ??
      new ListenerCheck(containerId, () => this.#processes.pids?.(containerId) ?? [])
    this.#listeners.set(task, check)
    const pid = await check.foreignOwner(host, port)
    if (pid === undefined) return undefined
    const message = `a process outside of the task (${programName(pid)}, pid ${pid}) listens on port ${port}. Stop that process, or start the agent with --no-check_task_ports`
    this.#ports.log.warn({ container_id: containerId }, `a check failed: ${message}`)
    return { type: 'FOREIGN', message }
  }

  async #command(
    { command }: Extract<Probe, { type: 'COMMAND' }>,
    { containerId, env }: ProbeTarget,
    stop: AbortSignal,
  ): Promise<ProbeResult | undefined> {
    const whole = commandEnvironment(env, command)
    const spec = { containerId, ...commandLine(command), env: whole, command }
    const waitStatus = await this.#processes.exec?.(spec, stop)
    if (waitStatus === undefined || stop.aborted) return undefined
    return { type: 'COMMAND', exitCode: exitCodeOf(waitStatus) ?? SIGNALLED }
  }

  async #status(
    probe: Extract<Probe, { type: 'HTTP' }>,
    { containerId }: ProbeTarget,
    stop: AbortSignal,
  ): Promise<number> {
    const page = { ...probe, client: 'mesos-agent' }
    const nsenterArgv = this.#processes.networkEntrance?.(containerId)
    if (!nsenterArgv) return probeStatus(page, stop)
    const socket = await connectWithin(nsenterArgv, probe, stop)
    try {
      return await probeStatus(page, stop, socket)
    } finally {
      socket.destroy()
    }
  }

  async #connects(
    probe: Extract<Probe, { type: 'TCP' }>,
    { containerId }: ProbeTarget,
    stop: AbortSignal,
  ): Promise<boolean> {
    const nsenterArgv = this.#processes.networkEntrance?.(containerId)
    if (!nsenterArgv) return probeTcp(probe, stop)
    try {
      const socket = await connectWithin(nsenterArgv, probe, stop)
      socket.destroy()
      return true
    } catch {
      return false
    }
  }
}
