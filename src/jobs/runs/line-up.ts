// Applies a job's overlap policy to its open runs, after the job or a run has changed.

import { type Job, overlapOf } from '../definition/job.ts'
import type { Books } from './books.ts'
import { hasTask } from './run.ts'

/** Unless runs may overlap, at most one is queued or has a task, and the others wait. */
export function lineUp(books: Books, job: Job): void {
  const open = books.openOf(job.name)
  if (overlapOf(job) === 'parallel') {
    for (const run of open) if (run.state === 'waiting') books.setRun({ ...run, state: 'queued' })
    return
  }
  const first = open.find(hasTask) ?? open.find(({ state }) => state === 'queued')
  for (const run of open)
    if (run.state === 'queued' && run !== first) books.setRun({ ...run, state: 'waiting' })
}

/** Stored in runs and compared later, so the text must not change. */
export const DISABLED = 'The job was disabled'

/** Skips the runs of a disabled job that have no task. */
export function cancel(books: Books, name: string, nowMs: number): void {
  for (const run of books.openOf(name).filter(open => !hasTask(open))) {
    books.setRun({ ...run, state: 'skipped', endedMs: nowMs, message: DISABLED })
  }
}
