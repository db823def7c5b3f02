// What the HTTP handlers need from the scheduler.

import type { Job } from '../definition/job.ts'
import type { Defaults } from '../definition/read-job.ts'
import type { JobState } from '../runs/state.ts'
import type { RunLifecycle } from '../runs/lifecycle.ts'
import type { Run } from '../runs/run.ts'

export interface ApiContext {
  readonly jobState: JobState
  readonly lifecycle: RunLifecycle
  readonly defaults: Defaults
  /** How many runs `/job/stat` shows. */
  readonly historyLimit: number
  /** `host:port` of the leading scheduler. */
  readonly leader: string
  /** The framework is connected to the master. */
  readonly isConnected: boolean
  /** The framework's id, and the URL of the master's dashboard. */
  readonly cluster: {
    readonly frameworkId?: string | undefined
    readonly dashboard?: string | undefined
  }
  nowMs(): number
  /** Why none of the agents that make offers can run the job. Undefined if one may. */
  whyNoAgent(job: Job): string | undefined
  /** Resolves when all changes are stored. They take effect only then. */
  save(): Promise<void>
  /** Kills the run's task now, or after reconnecting to the master. */
  kill(run: Run): void
}
