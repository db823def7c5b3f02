// Cron expressions, `15 2 * * MON-FRI`: minute, hour, day of the month, month, day of the week. Pure.
//
// If both day fields are given, either may match, as in crontab(5). See zone.ts for daylight saving time.

import { Temporal } from 'temporal-polyfill'
import { ScheduleError } from './error.ts'
import { instantOf, zonedAt, type LocalTime } from './zone.ts'

export interface Cron {
  readonly kind: 'cron'
  readonly text: string
  readonly zone: string
  /** In ascending order, like the fields below. */
  readonly minutes: readonly number[]
  readonly hours: readonly number[]
  readonly months: ReadonlySet<number>
  readonly daysOfMonth: ReadonlySet<number>
  /** 1 is Monday, 7 is Sunday. */
  readonly daysOfWeek: ReadonlySet<number>
  /** A day must match both day fields, because one of them starts with `*`. */
  readonly needsBothDays: boolean
}

interface Field {
  readonly name: string
  readonly min: number
  readonly max: number
  readonly names?: readonly string[]
}

const MONTHS = 'JAN FEB MAR APR MAY JUN JUL AUG SEP OCT NOV DEC'.split(' ')
const WEEKDAYS = 'SUN MON TUE WED THU FRI SAT'.split(' ')
const FIELDS: readonly Field[] = [
  { name: 'minute', min: 0, max: 59 },
  { name: 'hour', min: 0, max: 23 },
  { name: 'day of the month', min: 1, max: 31 },
  { name: 'month', min: 1, max: 12, names: MONTHS },
  { name: 'day of the week', min: 0, max: 7, names: WEEKDAYS },
]

/** The longest gap between two leap days, around a century without a leap year. */
const MAX_GAP_YEARS = 9
/** Any leap year. */
const LEAP_YEAR = 2024

const SHORTCUTS: Readonly<Record<string, string>> = {
  '@hourly': '0 * * * *',
  '@daily': '0 0 * * *',
  '@midnight': '0 0 * * *',
  '@weekly': '0 0 * * 0',
  '@monthly': '0 0 1 * *',
  '@yearly': '0 0 1 1 *',
  '@annually': '0 0 1 1 *',
}

export function parseCron(text: string, zone: string): Cron {
  const lowerCase = text.trim().toLowerCase()
  const words = (Object.hasOwn(SHORTCUTS, lowerCase) ? SHORTCUTS[lowerCase]! : text)
    .trim()
    .split(/\s+/)
  if (words.length !== FIELDS.length) {
    throw new ScheduleError(
      `'${text}' is not a schedule: expected five cron fields, such as 15 2 * * *, or R[n]/start/period, such as R/2030-01-01T02:15:00Z/P1D`,
    )
  }
  const [minutes, hours, days, months, weekdays] = FIELDS.map((field, i) =>
    parseField(field, words[i]!),
  ) as [number[], number[], number[], number[], number[]]
  const cron: Cron = {
    kind: 'cron',
    text: words.join(' '),
    zone,
    minutes,
    hours,
    months: new Set(months),
    daysOfMonth: new Set(days),
    daysOfWeek: new Set(weekdays.map(day => (day === 0 ? 7 : day))),
    needsBothDays: words[2]!.startsWith('*') || words[4]!.startsWith('*'),
  }
  const longest = (month: number) =>
    new Temporal.PlainYearMonth(LEAP_YEAR, month).daysInMonth >= Math.min(...days)
  if (cron.needsBothDays && !months.some(longest)) {
    throw new ScheduleError(`'${text}' matches no existing date`)
  }
  return cron
}

function parseField(field: Field, text: string): number[] {
  const found = new Set<number>()
  for (const part of text.split(',')) {
    const [, first = '', last, step = '1'] =
      /^(\*|\w+)(?:-(\w+))?(?:\/(\d+))?$/.exec(part) ?? invalidField(field, part)
    const isOpen = first === '*' || (last === undefined && part.includes('/'))
    const from = first === '*' ? field.min : valueOf(field, first)
    const to = last === undefined ? (isOpen ? field.max : from) : valueOf(field, last)
    // In `FRI-SUN`, Sunday is 7 rather than 0.
    const end = field.max === 7 && to === 0 && from > 0 ? 7 : to
    if (first === '*' && last !== undefined) invalidField(field, part)
    if (end < from || Number(step) === 0) invalidField(field, part)
    for (let value = from; value <= end; value += Number(step)) found.add(value)
  }
  return [...found].sort((a, b) => a - b)
}

function valueOf(field: Field, text: string): number {
  const named = field.names?.indexOf(text.toUpperCase()) ?? -1
  const value = named === -1 ? Number(text) : named + (field.max === 12 ? 1 : 0)
  return Number.isInteger(value) && value >= field.min && value <= field.max
    ? value
    : invalidField(field, text)
}

function invalidField({ name, min, max, names }: Field, text: string): never {
  const words = names ? ` or ${names[0]} to ${names.at(-1)}` : ''
  throw new ScheduleError(`'${text}' is not a valid ${name}: expected ${min} to ${max}${words}`)
}

const isEveryHour = ({ hours }: Cron): boolean => hours.length === 24

export function nextCron(cron: Cron, afterMs: number): number | undefined {
  return isEveryHour(cron) ? nextHourly(cron, afterMs) : nextOncePerLocalTime(cron, afterMs)
}

/** Follows the wall clock: a skipped local time has no run, and a repeated one has two. */
function nextHourly(cron: Cron, afterMs: number): number | undefined {
  let from = zonedAt(afterMs, cron.zone)
  let wall = from.toPlainDateTime()
  for (;;) {
    const next = nextLocalTime(cron, wall)
    if (!next) return undefined
    const ms = next.toZonedDateTime('UTC').epochMilliseconds - from.offsetNanoseconds / 1e6
    if (zonedAt(ms, cron.zone).offsetNanoseconds === from.offsetNanoseconds) return ms
    // The offset changes before that time. Search again from the transition, at which a run may be
    // due too.
    const change = from.getTimeZoneTransition('next')
    if (!change) return ms
    from = change
    wall = change.toPlainDateTime().subtract({ seconds: 1 })
  }
}

/** Each local time has one run. A skipped local time is moved forward, so its run may come after that of a later local time. */
function nextOncePerLocalTime(cron: Cron, afterMs: number): number | undefined {
  const shown = zonedAt(afterMs, cron.zone)
  const yesterday = zonedAt(afterMs - 86_400_000, cron.zone)
  const gapMs = Math.max(0, shown.offsetNanoseconds - yesterday.offsetNanoseconds) / 1e6
  let wall: LocalTime | undefined = shown
    .toPlainDateTime()
    .subtract({ milliseconds: gapMs, minutes: 1 })
  let best: number | undefined
  while ((wall = nextLocalTime(cron, wall))) {
    const ms = instantOf(wall, cron.zone)
    if (ms <= afterMs) continue
    best = Math.min(ms, best ?? ms)
    if (zonedAt(ms, cron.zone).toPlainDateTime().equals(wall)) break
  }
  return best
}

/** The first local time after `wall` that matches the expression. */
function nextLocalTime(cron: Cron, wall: LocalTime): LocalTime | undefined {
  let date = wall.toPlainDate()
  if (matchesDate(cron, date)) {
    const later = timeAfter(cron, wall.hour, wall.minute)
    if (later) return date.toPlainDateTime(later)
  }
  const end = date.add({ years: MAX_GAP_YEARS })
  date = date.add({ days: 1 })
  while (Temporal.PlainDate.compare(date, end) < 0) {
    if (!cron.months.has(date.month)) date = date.with({ day: 1 }).add({ months: 1 })
    else if (!matchesDate(cron, date)) date = date.add({ days: 1 })
    else return date.toPlainDateTime({ hour: cron.hours[0]!, minute: cron.minutes[0]! })
  }
  return undefined
}

function matchesDate(cron: Cron, date: Temporal.PlainDate): boolean {
  if (!cron.months.has(date.month)) return false
  const inMonth = cron.daysOfMonth.has(date.day)
  const inWeek = cron.daysOfWeek.has(date.dayOfWeek)
  return cron.needsBothDays ? inMonth && inWeek : inMonth || inWeek
}

function timeAfter({ hours, minutes }: Cron, hour: number, minute: number) {
  if (hours.includes(hour)) {
    const later = minutes.find(value => value > minute)
    if (later !== undefined) return { hour, minute: later }
  }
  const next = hours.find(value => value > hour)
  return next === undefined ? undefined : { hour: next, minute: minutes[0]! }
}
