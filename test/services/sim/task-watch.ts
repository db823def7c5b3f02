// Tasks as the machines see them, whatever schedulers, masters and agents say.

import type { Runtime } from '../../../src/actors/runtime/runtime.ts'
import type { PersistentVolume } from '../../../src/agent/containers/spec/persistent-volumes.ts'
import type { LaunchSpec } from '../../../src/agent/containers/spec/processes.ts'
import type { Random } from '../../../src/base/random.ts'
import type { AgentHost } from '../../../src/sim/cluster.ts'
import type { VirtualProcess, VirtualProgram } from '../../../src/sim/virtual-processes.ts'

/** One process of a task. */
export interface Seen {
  readonly taskId: string
  /** Id of the app, if the task is an instance of one. */
  readonly app: string | undefined
  /** Name of the job and the time for which it runs, if the task is a run of one. */
  readonly job: string | undefined
  readonly dueMs: number
  readonly attempt: number
  readonly command: string
  readonly volumes: readonly PersistentVolume[]
  readonly host: AgentHost
  /** The agent process that has started it. */
  readonly agent: Runtime
  readonly startedAtMs: number
  endedAtMs?: number
  waitStatus?: number
  /** Signals that it got from an agent. A process that is killed from outside gets none. */
  signals: readonly string[]
}

export interface TaskWatchOptions {
  readonly random: Random
  readonly nowMs: () => number
  readonly problem: (text: string) => void
  readonly began: (seen: Seen) => void
  readonly ended: (seen: Seen) => void
}

export class TaskWatch {
  readonly all = new Map<string, Seen>()
  readonly living = new Set<Seen>()
  readonly #o: TaskWatchOptions

  constructor(options: TaskWatchOptions) {
    this.#o = options
  }

  /** For `ClusterOptions.program`. */
  readonly program = (host: AgentHost, { argv, env, volumes = [] }: LaunchSpec): VirtualProgram => {
    const { nowMs, problem, began, ended } = this.#o
    const taskId = env['MESOS_TASK_ID'] ?? ''
    const command = argv.at(-1) ?? ''
    let process: VirtualProcess | undefined
    let seen: Seen | undefined
    return {
      ...this.#behaviour(command),
      onStart: started => {
        process = started
        seen = {
          taskId,
          app: env['MARATHON_APP_ID'],
          job: env['CHRONOS_JOB_NAME'],
          dueMs: Number(env['CHRONOS_JOB_RUN_TIME'] ?? 0),
          attempt: Number(env['CHRONOS_JOB_RUN_ATTEMPT'] ?? 0),
          command,
          volumes,
          host,
          agent: host.runtime,
          startedAtMs: nowMs(),
          signals: [],
        }
        const before = this.all.get(taskId)
        if (before)
          problem(`task ${taskId} starts twice: on ${before.host.address} and ${host.address}`)
        began(seen)
        this.all.set(taskId, seen)
        this.living.add(seen)
      },
      onEnd: waitStatus => {
        if (!seen) return
        seen.endedAtMs = nowMs()
        seen.waitStatus = waitStatus
        seen.signals = process?.signals ?? []
        this.living.delete(seen)
        ended(seen)
      },
    }
  }

  /**
   * `serve N` runs until it is killed. `work SECONDS PART` takes up to that long, and fails in this
   * part of all cases.
   */
  #behaviour(command: string): VirtualProgram {
    const { random } = this.#o
    const [name, first, second] = command.split(' ')
    if (name !== 'work') return { ignoresSigterm: random.next() < 0.1 }
    const durationMs = random.next() ** 2 * Number(first) * 1_000
    return { durationMs, exitCode: random.next() < Number(second) ? 1 : 0 }
  }
}
