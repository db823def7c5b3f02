// Custom executors of a simulated cluster: real ones, each in a process of its own that an agent starts.

import type { Timer } from '../actors/clock.ts'
import type { LaunchSpec } from '../agent/containers/spec/processes.ts'
import { seconds } from '../base/duration.ts'
import { Executor, type ExecutorEnvironment } from '../framework/executor.ts'
import type { TaskID } from '../messages/ids.ts'
import type { TaskInfo } from '../messages/task.ts'
import type { AgentHost } from './cluster.ts'
import type { TaskRuns } from './task-runs.ts'
import { startExecutor } from './executor-process.ts'
import { shellProgram, type VirtualProgram } from './virtual-processes.ts'
import type { World } from './world.ts'

/** The command by which a framework asks for such an executor. */
export const EXECUTOR_COMMAND = 'simulated-executor'
/** An executor ends after this time without a task. */
const IDLE_MS = seconds(15)

interface Place {
  readonly host: AgentHost
  readonly runs: TaskRuns
}

/** Runs the name of each task as a command of `shellProgram`. */
class TaskRunner extends Executor {
  readonly #frameworkId: string
  readonly #place: Place
  readonly #running = new Map<string, Timer>()
  #idle: Timer | undefined

  constructor(environment: ExecutorEnvironment, place: Place) {
    super(environment)
    this.#frameworkId = environment.frameworkId.value
    this.#place = place
  }

  protected override registered(): void {
    this.#recover()
  }

  protected override launch({ task_id, name }: TaskInfo): void {
    this.#idle?.cancel()
    const { host, runs } = this.#place
    runs.begin(this.#frameworkId, task_id.value, host)
    const { durationMs = 0, exitCode } = shellProgram({ argv: [name] })
    this.update({ task_id, state: 'TASK_RUNNING' })
    const end = (): void => this.#end(task_id, exitCode === 0 ? 'TASK_FINISHED' : 'TASK_FAILED')
    this.#running.set(task_id.value, this.delay(durationMs, end))
  }

  protected override kill(taskId: TaskID): void {
    if (this.#running.has(taskId.value)) this.#end(taskId, 'TASK_KILLED')
  }

  protected override shutdown(): void {
    for (const value of [...this.#running.keys()]) this.#end({ value }, 'TASK_KILLED')
  }

  /** Called when the process has died, and with it all its tasks. */
  died(): void {
    for (const id of this.#running.keys()) this.#place.runs.finish(this.#frameworkId, id)
  }

  #end(task_id: TaskID, state: 'TASK_FINISHED' | 'TASK_FAILED' | 'TASK_KILLED'): void {
    this.#running.get(task_id.value)?.cancel()
    this.#running.delete(task_id.value)
    this.#place.runs.finish(this.#frameworkId, task_id.value)
    this.update({ task_id, state })
    if (this.#running.size === 0) this.#recover()
  }

  #recover(): void {
    this.#idle?.cancel()
    this.#idle = this.delay(IDLE_MS, () => this.stop())
  }
}

export class SimulatedExecutors {
  readonly #world: () => World
  readonly #runs: TaskRuns
  #started = 0

  constructor(world: () => World, runs: TaskRuns) {
    this.#world = world
    this.#runs = runs
  }

  /** For `ClusterOptions.program`. Undefined if the command does not ask for such an executor. */
  program(host: AgentHost, spec: LaunchSpec): VirtualProgram | undefined {
    if (spec.argv.at(-1) !== EXECUTOR_COMMAND) return undefined
    const address = `executor-${++this.#started}:0`
    let runner: TaskRunner | undefined
    return {
      onStart: process => {
        const make = (environment: ExecutorEnvironment): TaskRunner =>
          new TaskRunner(environment, { host, runs: this.#runs })
        runner = startExecutor(this.#world(), address, process, make)
      },
      onEnd: () => {
        this.#world().crash(address)
        runner?.died()
      },
    }
  }
}
