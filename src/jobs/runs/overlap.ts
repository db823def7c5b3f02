// Applies a job's overlap policy to its open runs, after the job or a run has changed.

import { type Job, overlapOf } from '../definition/job.ts'
import type { JobState } from './state.ts'
import { hasTask } from './run.ts'

/** Unless runs may overlap, at most one is queued or has a task, and the others wait. */
export function applyOverlap(jobState: JobState, job: Job): void {
  const open = jobState.openOf(job.name)
  if (overlapOf(job) === 'parallel') {
    for (const run of open)
      if (run.state === 'waiting') jobState.setRun({ ...run, state: 'queued' })
    return
  }
  const first = open.find(hasTask) ?? open.find(({ state }) => state === 'queued')
  for (const run of open)
    if (run.state === 'queued' && run !== first) jobState.setRun({ ...run, state: 'waiting' })
}

/** Stored in runs and compared later, so the text must not change. */
export const DISABLED_MESSAGE = 'The job was disabled'

/** Skips the runs of a disabled job that have no task. */
export function skipPendingRuns(jobState: JobState, name: string, nowMs: number): void {
  for (const run of jobState.openOf(name).filter(open => !hasTask(open))) {
    jobState.setRun({ ...run, state: 'skipped', endedMs: nowMs, message: DISABLED_MESSAGE })
  }
}
