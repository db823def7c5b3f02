// One attempt to run a job for one due time. Each attempt has one record, and never gets a second task.

/**
 * - `waiting`: for the end of an earlier run of the job. `queued`: for `notBeforeMs`, then for an offer.
 * - `launched`: stored before the task is launched, so it may never have started. `running`.
 * - `success`, `failure`, `killed`, `skipped` (has never been launched): ended.
 */
export type RunState =
  | 'waiting'
  | 'queued'
  | 'launched'
  | 'running'
  | 'success'
  | 'failure'
  | 'killed'
  | 'skipped'

/** The due times of the scheduled runs that a run descends from, by job name. */
export type Roots = Readonly<Record<string, number>>

export interface Run {
  readonly job: string
  /** The due time; for an unscheduled run, when it was requested. It is unique within a job, except that attempts at the same run share it. */
  readonly dueMs: number
  readonly attempt: number
  readonly cause: 'schedule' | 'parents' | 'manual'
  readonly state: RunState
  readonly roots: Roots
  /** Attempts before this one that have failed. */
  readonly failures: number
  /** Launches directly before this one that have never started. */
  readonly drops: number
  readonly notBeforeMs?: number
  /** Appended to the command. */
  readonly arguments?: string
  /** This run also covers all due times after `dueMs`, up to this time. */
  readonly untilMs?: number
  readonly agentId?: string
  readonly host?: string
  readonly startedMs?: number
  readonly endedMs?: number
  /** Why it ended, for people. */
  readonly message?: string
  /** The run has failed because nobody knows where its task is. */
  readonly isLost?: true
  /** The command of an `async` job has ended. The job itself has not reported its end yet. */
  readonly isUnreported?: true
  /** Somebody wants its task to be killed. */
  readonly isUnwanted?: true
  /** Number of processed elements, which the job reports as its progress. */
  readonly elements?: number
}

const OPEN: ReadonlySet<RunState> = new Set(['waiting', 'queued', 'launched', 'running'])

export const isOpen = ({ state }: Run): boolean => OPEN.has(state)
export const hasTask = ({ state }: Run): boolean => state === 'launched' || state === 'running'

/** The cluster's limit on the length of a task id, in bytes. */
const MAX_TASK_ID = 255

export const keyOf = ({ dueMs, attempt, job }: Pick<Run, 'dueMs' | 'attempt' | 'job'>): string =>
  `${dueMs}:${attempt}:${job}`

/** `ct:<due>:<attempt>:<job>:<arguments>`, as in Chronos. Characters of the arguments that an id may not have become `_`. */
export function taskIdOf(run: Run): string {
  const start = `ct:${keyOf(run)}:`
  const rest = (run.arguments ?? '').replaceAll(/[^\w.,:=@+-]/g, '_')
  return (start + rest).slice(0, MAX_TASK_ID)
}

/** The key of a task's run, and its job. Undefined if it is no task of ours. */
export function runOfTask(
  taskId: string,
): { readonly key: string; readonly job: string } | undefined {
  const [, key, job] = /^ct:(\d+:\d+:([\w.-]+)):/.exec(taskId) ?? []
  return key !== undefined && job !== undefined ? { key, job } : undefined
}
