// Local times and instants. Schedules follow these rules at daylight saving transitions:
//
// - A skipped local time (02:30 on the night when 02:00 becomes 03:00) is moved by the length of the gap: 03:30.
// - A repeated local time means its first occurrence.
// - Periods of hours, minutes and seconds are elapsed time: PT24H moves by an hour on the clock, P1D does not.
// - A cron expression for every hour follows the wall clock: nothing moves, and a repeated hour has its runs twice.
//
// Pure.

import { Temporal } from 'temporal-polyfill'

export type LocalTime = Temporal.PlainDateTime

/**
 * Java's zone abbreviations, which the tz database lacks. Chronos accepted them, so old definitions
 * have them.
 */
const JAVA_ZONES: Readonly<Record<string, string>> = {
  ACT: 'Australia/Darwin',
  AET: 'Australia/Sydney',
  AGT: 'America/Argentina/Buenos_Aires',
  ART: 'Africa/Cairo',
  AST: 'America/Anchorage',
  BET: 'America/Sao_Paulo',
  BST: 'Asia/Dhaka',
  CAT: 'Africa/Harare',
  CNT: 'America/St_Johns',
  CST: 'America/Chicago',
  CTT: 'Asia/Shanghai',
  EAT: 'Africa/Addis_Ababa',
  ECT: 'Europe/Paris',
  IET: 'America/Indiana/Indianapolis',
  IST: 'Asia/Kolkata',
  JST: 'Asia/Tokyo',
  MIT: 'Pacific/Apia',
  NET: 'Asia/Yerevan',
  NST: 'Pacific/Auckland',
  PLT: 'Asia/Karachi',
  PNT: 'America/Phoenix',
  PRT: 'America/Puerto_Rico',
  PST: 'America/Los_Angeles',
  SST: 'Pacific/Guadalcanal',
  VST: 'Asia/Ho_Chi_Minh',
}

/**
 * The canonical id of a time zone: `Europe/Berlin`, `UTC`, `+02:00`. Undefined if it is unknown.
 */
export function canonicalZone(name: string): string | undefined {
  const [, sign, hours = '', minutes = '00'] =
    /^(?:GMT|UTC)?([+-])(\d{1,2})(?::?(\d\d))?$/.exec(name) ?? []
  const zone = sign
    ? `${sign}${hours.padStart(2, '0')}:${minutes}`
    : name === 'Z'
      ? 'UTC'
      : (JAVA_ZONES[name] ?? name)
  try {
    return new Temporal.ZonedDateTime(0n, zone).timeZoneId
  } catch {
    return undefined
  }
}

/** The instant of a local time in this zone. */
export function instantOf(wall: LocalTime, zone: string): number {
  return wall.toZonedDateTime(zone, { disambiguation: 'compatible' }).epochMilliseconds
}

/** The local time and UTC offset of an instant in this zone. */
export function zonedAt(ms: number, zone: string): Temporal.ZonedDateTime {
  return Temporal.Instant.fromEpochMilliseconds(Math.floor(ms)).toZonedDateTimeISO(zone)
}

/** `2024-03-01T02:15:00.000+01:00` */
export function timeText(ms: number, zone: string): string {
  const options = { timeZoneName: 'never', fractionalSecondDigits: 3 } as const
  return zonedAt(ms, zone)
    .toString(options)
    .replace(/\+00:00$/, 'Z')
}
