// Remains of a previous agent process: its checkpoints, and what is left of its containers.

import type { Resource } from '../../messages/resource.ts'
import type { DrainRecord, StandaloneRecord } from './records.ts'
import type { PastTask } from './past-tasks.ts'
import type { RecoveredFramework } from './recover.ts'
import type { LaunchedProcess } from '../containers/spec/processes.ts'

export interface Recovered {
  readonly agentId: string
  /** The resources that the agent offers from now on. */
  readonly resources: readonly Resource[]
  readonly frameworks: readonly RecoveredFramework[]
  /** Tasks that had ended, the oldest first. */
  readonly past: readonly PastTask[]
  /** Containers that belong to no framework. */
  readonly standalone: readonly StandaloneRecord[]
  /** Present if the previous agent process was being drained. */
  readonly drain: DrainRecord | undefined
  /** Containers that run, or whose end is on record, by id. */
  readonly containers: ReadonlyMap<string, LaunchedProcess>
  /** How many checkpoints could not be read and were left out. */
  readonly errors: number
}
