// Parses and formats times in the local time zone. Pure, except for reading that zone.

import { parseDuration } from '../../base/duration.ts'
import { messageOf, UserError } from '../../base/errors.ts'

const SHORT: Readonly<Record<string, string>> = {
  s: 'secs',
  m: 'mins',
  h: 'hrs',
  d: 'days',
  w: 'weeks',
}

/** A duration as in Mesos (`90mins`), or with the short units: `90m`, `2h`, `1d`, `1h30m`. */
export function parseShortDuration(text: string): number {
  const input = text.replaceAll(' ', '')
  const parts = input.match(/\d*\.?\d+[a-z]+/gi)
  if (parts?.join('') !== input) return parseDuration(text)
  return parts.reduce((sum, part) => {
    const [, digits = '', unit = ''] = /^([\d.]+)(.*)/.exec(part) ?? []
    return sum + parseDuration(digits + (SHORT[unit.toLowerCase()] ?? unit))
  }, 0)
}

const DAYS = ['sunday', 'monday', 'tuesday', 'wednesday', 'thursday', 'friday', 'saturday']
const DAY_MS = 86_400_000

const HINT =
  "Use 'now', 'in 2h', '22:00', 'tomorrow 22:00', 'friday 6pm', '2026-12-24 22:00', or with a zone '2026-12-24T22:00Z'."

/** Parses a time to milliseconds since the epoch. Throws a `UserError` with examples. */
export function parseWhen(text: string, nowMs: number): number {
  const input = text.trim().toLowerCase()
  if (input === 'now') return nowMs
  const later = /^in\s+(.+)$/.exec(input)?.[1]
  if (later !== undefined) return nowMs + durationIn(later)
  const [, date = '', clock = '', zone = ''] =
    /^(?:(\d{4}-\d\d-\d\d|[a-z]{3,})(?:[t\s]+|$))?(?:at\s+)?(\d{1,2}(?::\d\d(?::\d\d)?)?\s*(?:am|pm)?)?\s*(z|utc|gmt|[+-]\d\d:?\d\d)?$/.exec(
      input,
    ) ?? []
  const time = clock === '' ? [0, 0, 0] : clockTime(clock)
  const day = date === '' ? undefined : parseDay(date, nowMs)
  if (!time || (date === '' && clock === '') || (date !== '' && !day)) throw unknown(text)
  const at = timeOn(day ?? dateOf(nowMs), time, zone)
  if (Number.isNaN(at)) throw unknown(text)
  // A time of day without a date means its next occurrence.
  return day === undefined && at < nowMs ? timeOn(dateOf(nowMs + DAY_MS), time, zone) : at
}

function durationIn(text: string): number {
  try {
    return parseShortDuration(text)
  } catch (error) {
    throw new UserError('invalid_value', messageOf(error), { hint: HINT })
  }
}

const unknown = (text: string): UserError =>
  new UserError('invalid_value', `'${text}' is not a valid time.`, { hint: HINT })

type Day = readonly [year: number, month: number, day: number]

function dateOf(ms: number): Day {
  const date = new Date(ms)
  return [date.getFullYear(), date.getMonth(), date.getDate()]
}

function parseDay(text: string, nowMs: number): Day | undefined {
  const [year, month, day] = text.split('-').map(Number)
  if (day !== undefined) {
    // `Date` rolls an invalid day, such as February 30, over into another month.
    const isReal = new Date(Date.UTC(year!, month! - 1, day)).getUTCMonth() === month! - 1
    return isReal ? [year!, month! - 1, day] : undefined
  }
  const [y, m, today] = dateOf(nowMs)
  if (text === 'today' || text === 'tonight') return [y, m, today]
  if (text === 'tomorrow') return [y, m, today + 1]
  const weekday = DAYS.findIndex(name => name.startsWith(text))
  if (weekday === -1) return undefined
  // Today's weekday means a week from today.
  const ahead = (weekday - new Date(nowMs).getDay() + 7) % 7 || 7
  return [y, m, today + ahead]
}

/** Hour, minute and second; undefined if there is no such time. */
function clockTime(text: string): readonly number[] | undefined {
  const [, h = '', m = '0', s = '0', half] =
    /^(\d+)(?::(\d\d))?(?::(\d\d))?\s*(am|pm)?$/.exec(text.trim()) ?? []
  // "at 7" may be in the morning or in the evening.
  if (half === undefined && !text.includes(':')) return undefined
  if (half !== undefined && (Number(h) < 1 || Number(h) > 12)) return undefined
  const hour = half === undefined ? Number(h) : (Number(h) % 12) + (half === 'pm' ? 12 : 0)
  const [minute, second] = [Number(m), Number(s)]
  return hour < 24 && minute < 60 && second < 60 ? [hour, minute, second] : undefined
}

function timeOn([year, month, day]: Day, time: readonly number[], zone: string): number {
  const [hour = 0, minute = 0, second = 0] = time
  if (zone === '') return new Date(year, month, day, hour, minute, second).getTime()
  const utc = Date.UTC(year, month, day, hour, minute, second)
  const [, sign, hours = '0', minutes = '0'] = /^([+-])(\d\d):?(\d\d)$/.exec(zone) ?? []
  const offset = (Number(hours) * 60 + Number(minutes)) * 60_000
  return sign === '-' ? utc + offset : utc - offset
}

const two = (n: number): string => String(n).padStart(2, '0')

/** `13:05:09`, in the zone of this machine. */
export function clockText(ms: number): string {
  const date = new Date(ms)
  return [date.getHours(), date.getMinutes(), date.getSeconds()].map(two).join(':')
}

/** `2026-12-21 13:05:09`, in the zone of this machine: for tables, where each time has the same width. */
export function stampText(ms: number): string {
  const [year, month, day] = dateOf(ms)
  return `${year}-${two(month + 1)}-${two(day)} ${clockText(ms)}`
}

/** `Tue 2026-12-22 22:00 CET`, in the zone of this machine: for sentences. */
export function localTime(ms: number): string {
  const date = new Date(ms)
  const weekday = DAYS[date.getDay()]!.slice(0, 3)
  const name = `${weekday[0]!.toUpperCase()}${weekday.slice(1)}`
  return `${name} ${stampText(ms).replace(/:00$/, '')} ${zoneOf(date)}`
}

const zoneOf = (date: Date): string =>
  new Intl.DateTimeFormat('en', { timeZoneName: 'short' })
    .formatToParts(date)
    .find(({ type }) => type === 'timeZoneName')?.value ?? 'local time'
