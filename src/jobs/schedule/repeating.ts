// ISO 8601 repeating intervals, `R5/2024-03-01T02:15:00Z/P1D`: count, start and period. Pure.

import { Temporal } from 'temporal-polyfill'
import { type LocalTime, instantOf, zonedAt, timeText, canonicalZone } from './zone.ts'
import { ScheduleError } from './error.ts'

export interface Repeating {
  readonly kind: 'repeating'
  /** Absent: unlimited. */
  readonly count?: number
  readonly start: LocalTime
  readonly startMs: number
  readonly zone: string
  readonly period: Temporal.Duration
  /** The period as it was posted. */
  readonly periodText: string
}

const DAY_MS = 86_400_000
/** Calendars end in the year 275760. A day before that, every time zone can still show the time. */
const MAX_TIME_MS = 8.64e15 - DAY_MS
/** Days and months vary in length. A due time is never further than this from its estimate. */
const UNEVEN_MS = 4 * DAY_MS

/** `zone` overrides the zone in the text, and the local time stays the same. An empty start means `nowMs`. */
export function parseRepeating(text: string, zone: string | undefined, nowMs: number): Repeating {
  const parts = /^R(\d*)\/([^/]*)\/([^/]*)$/i.exec(text.trim())
  if (!parts) {
    throw new ScheduleError(
      `'${text}' is not a schedule: expected R[n]/start/period, such as R/2030-01-01T02:15:00Z/P1D, or five cron fields, such as 15 2 * * *`,
    )
  }
  const [, digits = '', startText = '', periodText = ''] = parts
  const count = digits === '' ? undefined : Number(digits)
  if (count !== undefined && !Number.isSafeInteger(count)) {
    throw new ScheduleError(`the repetition count in 'R${digits}' is too large`)
  }
  const period = readPeriod(periodText)
  if (period.blank && !(count !== undefined && count <= 1)) {
    throw new ScheduleError(
      `the period '${periodText}' is zero, which is allowed only for a schedule that runs once (R1)`,
    )
  }
  // No cluster starts tasks that often, and each due time costs a scheduling decision.
  if (!period.blank && lengthOf(period) < 1_000) {
    throw new ScheduleError(`the period '${periodText}' is shorter than a second`)
  }
  const { start, startMs, zone: startZone } = readStart(startText, zone, nowMs)
  if (startMs < 0) throw new ScheduleError(`the start '${startText}' is before 1970`)
  if (startMs > MAX_TIME_MS)
    throw new ScheduleError(`the start '${startText}' is too far in the future`)
  const withCount = count !== undefined && { count }
  return { kind: 'repeating', ...withCount, start, startMs, zone: startZone, period, periodText }
}

export function readPeriod(text: string): Temporal.Duration {
  if (/^PT?$/i.test(text)) return new Temporal.Duration()
  try {
    const period = Temporal.Duration.from(text)
    if (period.sign >= 0) return period
  } catch {
    // The error below says more than the library's.
  }
  throw new ScheduleError(`'${text}' is not a period: expected ISO 8601, such as P1D or PT15M`)
}

/**
 * Moves a time zone in brackets (RFC 9557) out of a schedule's start:
 * `R/2026-01-01T02:00:00+01:00[Europe/Berlin]/P1D`. Undefined if the text has none.
 */
export function splitZone(text: string): { text: string; zone: string } | undefined {
  const [, head, time = '', name = '', period] =
    /^(R\d*)\/([^/[]*)\[!?([^\]=]*)\]\/([^/]*)$/i.exec(text) ?? []
  if (head === undefined) return undefined
  const zone = canonicalZone(name)
  if (zone === undefined) throw unknownZone(name)
  if (!/T.*[Z+-]/i.test(time)) return { text: `${head}/${time}/${period}`, zone }
  try {
    // `Z` gives the instant, whatever the zone's offset is. Any other offset has to be the zone's.
    const { epochMilliseconds } = Temporal.ZonedDateTime.from(`${time}[${zone}]`)
    return { text: `${head}/${timeText(epochMilliseconds, zone)}/${period}`, zone }
  } catch {
    throw new ScheduleError(
      `'${time}' is not a time in ${zone}: use the zone's offset on that day, or omit the offset`,
    )
  }
}

export const unknownZone = (name: string): ScheduleError =>
  new ScheduleError(`'${name}' is not a time zone: expected a name such as Europe/Berlin`)

function readStart(text: string, zone: string | undefined, nowMs: number) {
  if (text === '') {
    const shown = zonedAt(nowMs, zone ?? 'UTC')
    return { start: shown.toPlainDateTime(), startMs: shown.epochMilliseconds, zone: zone ?? 'UTC' }
  }
  const [, localText = '', offset = 'Z'] = /^(.*?)(Z|[+-]\d\d(?::?\d\d)?)?$/is.exec(
    // A date alone has hyphens that look like an offset.
    text.includes('T') || text.includes('t') ? text : `${text}T00:00`,
  )!
  const startZone = zone ?? canonicalZone(offset.toUpperCase())
  try {
    const start = Temporal.PlainDateTime.from(localText)
    if (startZone !== undefined)
      return { start, startMs: instantOf(start, startZone), zone: startZone }
  } catch {
    // As above.
  }
  throw new ScheduleError(
    `'${text}' is not a time: expected ISO 8601, such as 2030-01-01T02:15:00Z`,
  )
}

/**
 * The n-th due time, from 0. Each is computed from the start, so a job on the 31st runs on the last
 * day of shorter months and then on the 31st again. Undefined after `MAX_TIME_MS`.
 */
export function dueTime(
  { start, startMs, zone, period }: Repeating,
  n: number,
): number | undefined {
  const dates = {
    years: period.years,
    months: period.months,
    weeks: period.weeks,
    days: period.days,
  }
  const timeMs = timeLength(period)
  try {
    const isTimeOnly = period.years + period.months + period.weeks + period.days === 0
    const dated = isTimeOnly ? startMs : instantOf(start.add(times(dates, n)), zone)
    const ms = dated + timeMs * n
    return ms <= MAX_TIME_MS ? ms : undefined
  } catch (error) {
    if (error instanceof RangeError) return undefined
    throw error
  }
}

interface Dates {
  readonly years: number
  readonly months: number
  readonly weeks: number
  readonly days: number
}

const times = ({ years, months, weeks, days }: Dates, n: number): Dates => ({
  years: years * n,
  months: months * n,
  weeks: weeks * n,
  days: days * n,
})

const timeLength = (period: Temporal.Duration): number =>
  period.hours * 3_600_000 + period.minutes * 60_000 + period.seconds * 1_000 + period.milliseconds

/** In milliseconds, with months of average length. */
function lengthOf(period: Temporal.Duration): number {
  const days = (period.years * 12 + period.months) * 30.436_875 + period.weeks * 7 + period.days
  return days * DAY_MS + timeLength(period)
}

/** The first due time after `afterMs`. Ignores the count, which the caller tracks. */
export function nextRepeating(schedule: Repeating, afterMs: number): number | undefined {
  if (afterMs < schedule.startMs) return schedule.startMs
  return schedule.period.blank ? undefined : dueTime(schedule, countUntil(schedule, afterMs))
}

/** The number of due times up to and including `untilMs`, whatever the schedule's count is. */
export function countUntil(schedule: Repeating, untilMs: number): number {
  if (untilMs < schedule.startMs) return 0
  const { period } = schedule
  if (period.blank) return 1
  const lengthMs = lengthOf(period)
  const uneven = lengthMs === timeLength(period) ? 0 : UNEVEN_MS
  let n = Math.max(1, Math.floor((untilMs - schedule.startMs - uneven) / lengthMs))
  while ((dueTime(schedule, n) ?? Infinity) <= untilMs) n++
  return n
}

/** The schedule as Chronos shows it: with the next due time as its start, and how many runs are left. */
export function repeatingText(
  { zone, periodText }: Repeating,
  nextMs: number,
  left: number | undefined,
): string {
  return `R${left ?? ''}/${timeText(nextMs, zone)}/${periodText}`
}
