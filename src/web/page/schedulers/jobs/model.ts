// Answers of the scheduler of jobs, as far as its page shows them.

import type { Tone } from '../../data/task-state.ts'

export interface JobSummary {
  readonly name: string
  readonly status: string
  /** `idle`, `queued` or `2 running`. */
  readonly state: string
  readonly schedule: string
  readonly parents: readonly string[]
  readonly disabled: boolean
  readonly nextRun?: string
  readonly reason?: string
}

export interface Summary {
  readonly jobs: readonly JobSummary[]
}

export interface Run {
  readonly taskId: string
  readonly due: string
  readonly attempt: number
  readonly duration: string
  readonly status: string
  readonly host?: string
  readonly message?: string
}

export interface Shown {
  readonly tone: Tone
  readonly text: string
}

export const isRunning = ({ state }: JobSummary): boolean => state.endsWith('running')

/** Whether all runs of the job's schedule are over. Such a job is disabled, too. */
export const isDone = ({ schedule, disabled }: JobSummary): boolean =>
  disabled && schedule.startsWith('R0/')

export function stateOf(job: JobSummary): Shown {
  if (isRunning(job)) return { tone: 'good', text: job.state }
  if (job.state === 'queued') return { tone: 'unsure', text: 'Waiting' }
  const rests = isDone(job) ? 'Done' : 'Disabled'
  return { tone: 'ended', text: job.disabled ? rests : 'Idle' }
}

export const RESULTS: Readonly<Record<string, Shown>> = {
  success: { tone: 'done', text: 'Success' },
  failure: { tone: 'bad', text: 'Failure' },
  fresh: { tone: 'waiting', text: 'None yet' },
  Success: { tone: 'done', text: 'Success' },
  Fail: { tone: 'bad', text: 'Failure' },
  Skipped: { tone: 'ended', text: 'Skipped' },
  Running: { tone: 'good', text: 'Running' },
  Idle: { tone: 'unsure', text: 'Waiting' },
}
export const UNKNOWN: Shown = { tone: 'unsure', text: 'Unknown' }

export const jobPath = (name: string): string => `v1/scheduler/job/${encodeURIComponent(name)}`
