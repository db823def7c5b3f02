// The scheduler as its routes see it.

import type { Job } from '../definition/job.ts'
import type { Defaults } from '../definition/read-job.ts'
import type { Books } from '../runs/books.ts'
import type { Progress } from '../runs/progress.ts'
import type { Run } from '../runs/run.ts'

export interface Board {
  readonly books: Books
  readonly progress: Progress
  readonly defaults: Defaults
  /** How many runs `/job/stat` shows. */
  readonly historyLimit: number
  /** `host:port` of the leading scheduler. */
  readonly leader: string
  /** The framework is connected to the master. */
  readonly isConnected: boolean
  /** Id of the framework, and address of the dashboard that shows it. */
  readonly cluster: {
    readonly frameworkId?: string | undefined
    readonly dashboard?: string | undefined
  }
  nowMs(): number
  /** Why none of the agents that make offers can run the job. Undefined if one may. */
  whyNoAgent(job: Job): string | undefined
  /** Resolves when all changes are stored. Then their effects begin. */
  save(): Promise<void>
  /** Ends the task of a run, now or when the master is back. */
  kill(run: Run): void
}
