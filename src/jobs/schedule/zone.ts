// Clock readings (local times) and moments. All times of jobs follow these rules at changes of daylight saving time:
//
// - A clock reading that is skipped (02:30 on the night when 02:00 becomes 03:00) is moved by the length of the gap: 03:30.
// - A clock reading that comes twice counts the first time.
// - Periods of hours, minutes and seconds count what really passes: PT24H moves by an hour on the clock, P1D does not.
// - A cron line for every hour follows the clock as it is shown: nothing is moved, and an hour that comes twice has its runs twice.
//
// Pure.

import { Temporal } from 'temporal-polyfill'

export type Wall = Temporal.PlainDateTime

/** Names that Java has and the tz database lacks. Chronos took them, so old definitions have them. */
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

/** The name by which the calendar knows a time zone: `Europe/Berlin`, `UTC`, `+02:00`. Undefined if there is no such zone. */
export function zoneNamed(name: string): string | undefined {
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

/** The moment at which clocks of this zone show `wall`. */
export function momentOf(wall: Wall, zone: string): number {
  return wall.toZonedDateTime(zone, { disambiguation: 'compatible' }).epochMilliseconds
}

/** The reading of this zone's clocks at a moment, with their difference from UTC. */
export function shownAt(ms: number, zone: string): Temporal.ZonedDateTime {
  return Temporal.Instant.fromEpochMilliseconds(Math.floor(ms)).toZonedDateTimeISO(zone)
}

/** `2024-03-01T02:15:00.000+01:00`: the clock reading of the zone, with its difference from UTC. */
export function timeText(ms: number, zone: string): string {
  const options = { timeZoneName: 'never', fractionalSecondDigits: 3 } as const
  return shownAt(ms, zone)
    .toString(options)
    .replace(/\+00:00$/, 'Z')
}
