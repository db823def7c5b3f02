// Values that the jobs page derives from the scheduler's responses.

import type { JobSummary } from '../../../../messages/chronos-api.ts'
import type { Tone } from '../../data/task-state.ts'

export type { JobSummary, Run, Summary } from '../../../../messages/chronos-api.ts'

export interface Label {
  readonly tone: Tone
  readonly text: string
}

export const isRunning = ({ state }: JobSummary): boolean => state.endsWith('running')

/** Whether all runs of the job's schedule are over. Such a job is disabled, too. */
export const isDone = ({ schedule, disabled }: JobSummary): boolean =>
  disabled && schedule.startsWith('R0/')

export function stateOf(job: JobSummary): Label {
  if (isRunning(job)) return { tone: 'good', text: job.state }
  if (job.state === 'queued') return { tone: 'unsure', text: 'Waiting' }
  const inactive = isDone(job) ? 'Done' : 'Disabled'
  return { tone: 'ended', text: job.disabled ? inactive : 'Idle' }
}

export const RESULTS: Readonly<Record<string, Label>> = {
  success: { tone: 'done', text: 'Success' },
  failure: { tone: 'bad', text: 'Failure' },
  fresh: { tone: 'waiting', text: 'None yet' },
  Success: { tone: 'done', text: 'Success' },
  Fail: { tone: 'bad', text: 'Failure' },
  Skipped: { tone: 'ended', text: 'Skipped' },
  Running: { tone: 'good', text: 'Running' },
  Idle: { tone: 'unsure', text: 'Waiting' },
}
export const UNKNOWN: Label = { tone: 'unsure', text: 'Unknown' }

export const jobPath = (name: string): string => `v1/scheduler/job/${encodeURIComponent(name)}`
