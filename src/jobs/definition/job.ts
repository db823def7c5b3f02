// A job as it is stored: Chronos' definition with all defaults filled in. Only read-job.ts knows
// the legacy forms.

import { type Constraint, patternOf } from './constraint.ts'

export interface Fetch {
  readonly uri: string
  readonly output_file?: string
  readonly executable: boolean
  readonly cache: boolean
  readonly extract: boolean
}

export interface Variable {
  readonly name: string
  readonly value: string
}

export interface Pair {
  readonly key: string
  readonly value: string
}

export interface Volume {
  readonly containerPath: string
  readonly hostPath?: string
  readonly mode: 'RW' | 'RO'
  readonly external?: {
    readonly name: string
    readonly provider: string
    readonly options: readonly Pair[]
  }
}

export interface PortMapping {
  readonly hostPort: number
  readonly containerPort: number
  readonly protocol?: string
}

export interface NetworkInfo {
  readonly name?: string
  readonly labels: readonly Pair[]
  readonly portMappings: readonly PortMapping[]
}

export interface Container {
  readonly type: 'DOCKER' | 'MESOS'
  readonly image: string
  readonly network: 'HOST' | 'BRIDGE' | 'USER'
  readonly networkName?: string
  readonly networkInfos: readonly NetworkInfo[]
  readonly forcePullImage: boolean
  readonly parameters: readonly Pair[]
  readonly volumes: readonly Volume[]
}

/**
 * The policy for a run that is due while an earlier run of the job is active. `skip`: drop it.
 * `queue`: start it when the earlier one ends; at most one waits. `parallel`: start it immediately.
 * Chronos' `concurrent` maps to `parallel` (true) or `queue` (false).
 */
export const OVERLAPS = ['skip', 'queue', 'parallel'] as const
export type Overlap = (typeof OVERLAPS)[number]

/**
 * The policy for due times that were missed, because the scheduler was down or the schedule starts
 * in the past. `once`: one run for all. `all`: one run each. `none`: skip those older than
 * `epsilon`.
 */
export const CATCH_UPS = ['once', 'all', 'none'] as const
export type CatchUp = (typeof CATCH_UPS)[number]

/**
 * As in Chronos, the counters are part of the definition: posting a job without them resets them.
 */
export interface Counters {
  readonly successCount: number
  readonly errorCount: number
  readonly errorsSinceLastSuccess: number
  /** ISO 8601, or empty. */
  readonly lastSuccess: string
  readonly lastError: string
}

/** Sizes are in MiB. A job has either `schedule` or `parents`. */
export interface Job extends Counters {
  readonly name: string
  readonly command: string
  readonly shell: boolean
  readonly arguments: readonly string[]
  /** As posted, but with an empty start filled in. */
  readonly schedule?: string
  readonly scheduleTimeZone: string
  readonly parents?: readonly string[]
  /** How late a run may be before it counts as missed, as an ISO 8601 period. */
  readonly epsilon: string
  readonly async: boolean
  readonly retries: number
  readonly owner: string
  readonly ownerName: string
  readonly description: string
  readonly disabled: boolean
  readonly softError: boolean
  readonly concurrent: boolean
  readonly overlap?: Overlap
  readonly catchUp?: CatchUp
  readonly highPriority: boolean
  readonly cpus: number
  readonly mem: number
  readonly disk: number
  /** In seconds; 0 means no limit. */
  readonly maxCompletionTime: number
  readonly runAsUser: string
  readonly fetch: readonly Fetch[]
  readonly environmentVariables: readonly Variable[]
  readonly constraints: readonly Constraint[]
  readonly container?: Container
  readonly executor: string
  readonly executorFlags: string
  readonly taskInfoData: string
  readonly dataProcessingJobType: boolean
}

export const overlapOf = ({ overlap, concurrent }: Job): Overlap =>
  overlap ?? (concurrent ? 'parallel' : 'queue')

/** The size of a definition as JSON with all defaults, plus that of its compiled patterns. */
export function sizeOf(job: Job | undefined): number {
  if (!job) return 0
  return job.constraints
    .filter(([, operator]) => operator !== 'EQUALS')
    .reduce((sum, row) => sum + patternOf(row).bytes, Buffer.byteLength(JSON.stringify(job)))
}
