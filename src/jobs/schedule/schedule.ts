// When a job is due: a repeating interval of ISO 8601, or a line of cron. Pure: the present time comes in by argument.

import { type Cron, nextCron, parseCron } from './cron.ts'
import {
  nextRepeating,
  parseRepeating,
  readPeriod,
  type Repeating,
  repeatingText,
  unknownZone,
} from './repeating.ts'
import { zoneNamed } from './zone.ts'

export { ScheduleError } from './error.ts'
export { countUntil, dueTime, splitZone } from './repeating.ts'
export { timeText } from './zone.ts'
export type Schedule = Repeating | Cron

/**
 * Reads a schedule. `timeZone` takes the place of a zone in the text; without either it is UTC. Throws a `ScheduleError` that says what is
 * wrong.
 */
export function parseSchedule(text: string, timeZone: string | undefined, nowMs: number): Schedule {
  const zone = timeZone ? zoneNamed(timeZone) : undefined
  if (timeZone && zone === undefined) throw unknownZone(timeZone)
  return text.includes('/') && /^\s*r/i.test(text)
    ? parseRepeating(text, zone, nowMs)
    : parseCron(text, zone ?? 'UTC')
}

/** The length of a period, `PT60S`, in milliseconds. Months count 30 days. Throws a `ScheduleError`. */
export function parsePeriod(text: string): number {
  const { years, months, weeks, days, hours, minutes, seconds, milliseconds } = readPeriod(text)
  const wholeDays = (years * 12 + months) * 30 + weeks * 7 + days
  return (((wholeDays * 24 + hours) * 60 + minutes) * 60 + seconds) * 1_000 + milliseconds
}

/** The first due time after a moment, in milliseconds since 1970. Undefined if there is none. */
export function next(schedule: Schedule, afterMs: number): number | undefined {
  return schedule.kind === 'cron' ? nextCron(schedule, afterMs) : nextRepeating(schedule, afterMs)
}

/** The first due time of a new schedule, which may be past. */
export function first(schedule: Schedule, nowMs: number): number | undefined {
  return schedule.kind === 'cron' ? nextCron(schedule, nowMs) : schedule.startMs
}

/** The schedule as it is shown: from its next due time on, with the runs that are left. A line of cron stays as it is. */
export function scheduleText(schedule: Schedule, nextMs: number, left: number | undefined): string {
  return schedule.kind === 'cron' ? schedule.text : repeatingText(schedule, nextMs, left)
}
