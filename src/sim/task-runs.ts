// Records which tasks really ran in a simulated cluster, as the machines saw it, independent of what master and agents report.

import type { LaunchSpec } from '../agent/containers/spec/processes.ts'
import type { Runtime } from '../actors/runtime/runtime.ts'
import type { AgentHost } from './cluster.ts'
import { shellProgram, type VirtualProcess, type VirtualProgram } from './virtual-processes.ts'

const SIGNAL_BITS = 0x7f

/** A command that begins with this ends on SIGKILL only. */
export const STUBBORN = ': stubborn; '

type OwnEnd = 'TASK_FINISHED' | 'TASK_FAILED'

export interface TaskRun {
  readonly host: AgentHost
  /** The agent process that started the task. After a crash there is a new one. */
  readonly agent: Runtime
  over: boolean
  /** How the task ended by itself. Undefined if it did not, or if only its executor knows. */
  own: OwnEnd | undefined
}

export class TaskRuns {
  readonly #runs = new Map<string, TaskRun>()
  readonly #violation: (text: string) => void

  constructor(violation: (text: string) => void) {
    this.#violation = violation
  }

  /** For `ClusterOptions.program`: command tasks. */
  readonly program = (host: AgentHost, spec: LaunchSpec): VirtualProgram => {
    const { MESOS_FRAMEWORK_ID: framework = '', MESOS_EXECUTOR_ID: executor = '' } = spec.env
    const task = spec.env['MESOS_TASK_ID'] ?? executor
    const role = spec.env['MESOS_ALLOCATION_ROLE'] ?? '*'
    let process: VirtualProcess | undefined
    return {
      ...shellProgram(spec),
      ignoresSigterm: spec.argv.at(-1)?.startsWith(STUBBORN) ?? false,
      onStart: started => {
        process = started
        for (const { path } of spec.volumes ?? []) host.volumes.use(path, role, task)
        this.begin(framework, task, host)
      },
      onEnd: waitStatus => this.finish(framework, task, ownEnd(process?.signals ?? [], waitStatus)),
    }
  }

  /** Records the start of a task. Task ids are never reused, so a second run of a task is a violation, on whichever machine. */
  begin(framework: string, task: string, host: AgentHost): void {
    const before = this.of(framework, task)
    if (before) {
      const where = `${before.host.address}, where it ${before.over ? 'ran' : 'runs'}`
      this.#violation(`${task} of ${framework} starts on ${host.address}, after ${where}`)
    }
    const run = { host, agent: host.runtime, over: false, own: undefined }
    this.#runs.set(`${framework} ${task}`, run)
  }

  /** Records the end of a task. */
  finish(framework: string, task: string, own?: OwnEnd): void {
    const run = this.of(framework, task)
    if (!run) return
    run.over = true
    run.own = own
  }

  of(framework: string, task: string): TaskRun | undefined {
    return this.#runs.get(`${framework} ${task}`)
  }

  get size(): number {
    return this.#runs.size
  }

  /** How a task ended by itself, if the agent process that started it still lives. Otherwise undefined. */
  ownEnd(framework: string, task: string): OwnEnd | undefined {
    const run = this.of(framework, task)
    return run?.host.runtime === run?.agent ? run?.own : undefined
  }
}

function ownEnd(signals: readonly unknown[], waitStatus: number): OwnEnd | undefined {
  // A task that got a signal counts as killed, even if it exited by itself afterwards.
  if (signals.length > 0 || (waitStatus & SIGNAL_BITS) !== 0) return undefined
  return waitStatus === 0 ? 'TASK_FINISHED' : 'TASK_FAILED'
}
