// Which runs of a job may start, after the job or one of its runs has changed.

import { type Job, overlapOf } from '../definition/job.ts'
import type { Books } from './books.ts'
import { hasTask } from './run.ts'

/** Lets all runs without a task wait, except for the one whose turn it is. If runs may overlap, none waits. */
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

export const DISABLED = 'The job was disabled'

/** Ends the runs of a disabled job that have no task. */
export function cancel(books: Books, name: string, nowMs: number): void {
  for (const run of books.openOf(name).filter(open => !hasTask(open))) {
    books.setRun({ ...run, state: 'skipped', endedMs: nowMs, message: DISABLED })
  }
}
