// Changes of jobs by people: add, replace, remove. Synchronous, without a clock.

import { BadRequest } from '../definition/fields.ts'
import type { Job } from '../definition/job.ts'
import { next, scheduleText, timeText } from '../schedule/schedule.ts'
import type { Books } from './books.ts'
import { firstPosition, type Position, positionOf } from './due.ts'
import { cancel, lineUp } from './line-up.ts'
import { adopted, checkParents } from './parents.ts'
import { hasTask, type Run } from './run.ts'

/** Cache of `shownSchedule`: calendar arithmetic is slow, and lists of all jobs are asked for often. */
const shown = new WeakMap<Position, string>()

/** The schedule of a job as it is shown: from its next due time on. */
export function shownSchedule(books: Books, { name, schedule: text }: Job): string | undefined {
  const schedule = books.scheduleOf(name)
  if (schedule?.kind !== 'repeating') return text
  const position = books.positionOf(name)
  const { nextMs = schedule.startMs, left } = position
  const known = shown.get(position) ?? scheduleText(schedule, nextMs, left)
  shown.set(position, known)
  return known
}

/**
 * Adds a job, or replaces the one of that name. If its schedule is the one that it had or was shown with, it goes on where it was: people
 * post their files again and again, and that must not run anything twice. Throws a `BadRequest`.
 */
export function postJob(books: Books, posted: Job, nowMs: number): void {
  checkParents(posted, books.jobs)
  const old = books.jobs.get(posted.name)
  const goesOn =
    old?.schedule !== undefined &&
    posted.scheduleTimeZone === old.scheduleTimeZone &&
    (posted.schedule === old.schedule ||
      posted.schedule === shownSchedule(books, old) ||
      keepsRhythm(books, posted, nowMs))
  const job = goesOn ? { ...posted, schedule: old.schedule } : posted
  books.setJob(job)
  const schedule = books.scheduleOf(job.name)
  if (schedule && !goesOn) books.setPosition(job.name, firstPosition(schedule, nowMs))
  // Runs that were due while the job was disabled are not made up for.
  if (schedule && goesOn && old.disabled && !job.disabled) {
    const { nextMs, left } = books.positionOf(job.name)
    if (nextMs !== undefined && nextMs <= nowMs) {
      books.setPosition(job.name, positionOf(next(schedule, nowMs), left))
    }
  }
  if (!job.disabled) return lineUp(books, job)
  cancel(books, job.name, nowMs)
  if (old?.disabled === false) {
    books.tell({ kind: 'disabled', job, message: 'somebody has changed its definition' })
  }
}

/** Whether the posted schedule has an empty start (`R//PT15M`), and the job already repeats for ever with that period. */
function keepsRhythm(books: Books, { name, schedule: text }: Job, nowMs: number): boolean {
  const old = books.scheduleOf(name)
  if (old?.kind !== 'repeating' || old.count !== undefined || old.startMs > nowMs) return false
  // `readJob` has put the present time in place of an empty start.
  return text === `R/${timeText(nowMs, old.zone)}/${old.periodText}`
}

/** Returns the runs whose tasks have to be killed. */
export function removeJob(books: Books, name: string): Run[] {
  const job = jobNamed(books, name)
  const running = books.openOf(name).filter(hasTask)
  for (const child of adopted(job, books.childrenOf(name))) {
    books.setJob(child)
    if (child.schedule !== undefined) books.setPosition(child.name, books.positionOf(name))
  }
  books.removeJob(name)
  books.tell({ kind: 'deleted', job, message: 'it was deleted' })
  return running
}

/** Throws a `BadRequest` if there is no such job. */
export function jobNamed(books: Books, name: string): Job {
  const job = books.jobs.get(name)
  if (!job) throw new BadRequest(`there is no job '${name}'`)
  return job
}
