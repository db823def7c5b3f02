// Schedules: ISO 8601 repeating intervals and cron expressions. Pure.

import { type Cron, nextCron, parseCron } from './cron.ts'
import {
  nextRepeating,
  parseRepeating,
  readPeriod,
  type Repeating,
  repeatingText,
  unknownZone,
} from './repeating.ts'
import { canonicalZone } from './zone.ts'

export { ScheduleError } from './error.ts'
export { countUntil, dueTime, splitZone } from './repeating.ts'
export { timeText } from './zone.ts'
export type Schedule = Repeating | Cron

/** `timeZone` overrides a zone in the text; the default is UTC. Throws a `ScheduleError`. */
export function parseSchedule(text: string, timeZone: string | undefined, nowMs: number): Schedule {
  const zone = timeZone ? canonicalZone(timeZone) : undefined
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

/** The first due time after `afterMs`. Undefined if there is none. */
export function next(schedule: Schedule, afterMs: number): number | undefined {
  return schedule.kind === 'cron' ? nextCron(schedule, afterMs) : nextRepeating(schedule, afterMs)
}

/** The first due time of a new schedule, which may be past. */
export function first(schedule: Schedule, nowMs: number): number | undefined {
  return schedule.kind === 'cron' ? nextCron(schedule, nowMs) : schedule.startMs
}

/**
 * The schedule as the API shows it: from its next due time, with the remaining count. A cron
 * expression is unchanged.
 */
export function scheduleText(schedule: Schedule, nextMs: number, left: number | undefined): string {
  return schedule.kind === 'cron' ? schedule.text : repeatingText(schedule, nextMs, left)
}
