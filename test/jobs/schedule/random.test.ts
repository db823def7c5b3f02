// Random schedules around daylight saving transitions, compared with a minute-by-minute search.

import t from 'tap'
import { next, parseSchedule } from '../../../src/jobs/schedule/schedule.ts'
import fc from '../../properties.ts'

const MINUTE = 60_000
const DAY = 24 * 60 * MINUTE

/** Zones, each with the date of a transition. */
const CHANGES = [
  ['Europe/Berlin', '2024-03-31'],
  ['Europe/Berlin', '2024-10-27'],
  ['America/New_York', '2024-03-10'],
  ['America/New_York', '2024-11-03'],
  ['Australia/Lord_Howe', '2024-10-06'],
  ['Australia/Lord_Howe', '2024-04-07'],
  // At midnight.
  ['America/Sao_Paulo', '2018-11-04'],
  // By two hours.
  ['Antarctica/Troll', '2024-03-31'],
  ['Africa/Casablanca', '2024-03-10'],
  ['UTC', '2024-02-29'],
] as const

/** The local time, as if it were UTC. */
function clock(zone: string): (ms: number) => number {
  const options = {
    timeZone: zone,
    hourCycle: 'h23',
    dateStyle: 'short',
    timeStyle: 'short',
  } as const
  const format = new Intl.DateTimeFormat('sv-SE', options)
  return ms => Date.parse(`${format.format(ms).replace(' ', 'T')}:00Z`)
}

interface Line {
  readonly minutes: readonly number[]
  readonly hours: readonly number[]
  readonly days: readonly number[]
}

/** All runs between two moments, by the rules of zone.ts. */
function search({ minutes, hours, days }: Line, zone: string, fromMs: number, toMs: number) {
  const shown = clock(zone)
  const suits = (wallMs: number): boolean => {
    const date = new Date(wallMs)
    const isDay = days.includes(date.getUTCDay())
    return isDay && hours.includes(date.getUTCHours()) && minutes.includes(date.getUTCMinutes())
  }
  const firstAt = new Map<number, number>()
  const found = new Set<number>()
  for (let ms = fromMs - DAY; ms <= toMs + DAY; ms += MINUTE) {
    const wallMs = shown(ms)
    if (hours.length === 24 && suits(wallMs)) found.add(ms)
    if (!firstAt.has(wallMs)) firstAt.set(wallMs, ms)
  }
  if (hours.length < 24) {
    let differenceMs = 0
    for (let wallMs = shown(fromMs - DAY); wallMs <= shown(toMs + DAY); wallMs += MINUTE) {
      const ms = firstAt.get(wallMs)
      // A skipped local time uses the offset from before the gap.
      if (ms !== undefined) differenceMs = wallMs - ms
      if (suits(wallMs)) found.add(ms ?? wallMs - differenceMs)
    }
  }
  return [...found].filter(ms => ms > fromMs && ms <= toMs).sort((a, b) => a - b)
}

const some = (max: number) => fc.uniqueArray(fc.nat(max), { minLength: 1, maxLength: 4 })
const everyHour = Array.from({ length: 24 }, (_, hour) => hour)

t.test('cron expressions agree with the search', t => {
  const property = fc.property(
    fc.constantFrom(...CHANGES),
    some(59),
    fc.oneof(some(5), some(23), fc.constant(everyHour)),
    some(6),
    fc.nat(DAY / 1_000),
    ([zone, day], minutes, hours, days, seconds) => {
      const fromMs = Date.parse(day) - DAY + seconds * 1_000
      const toMs = fromMs + 2 * DAY
      const hourText = hours.length === 24 ? '*' : hours.join(',')
      const schedule = parseSchedule(
        `${minutes.join(',')} ${hourText} * * ${days.join(',')}`,
        zone,
        0,
      )
      const found: number[] = []
      for (
        let ms = next(schedule, fromMs);
        ms !== undefined && ms <= toMs;
        ms = next(schedule, ms)
      ) {
        found.push(ms)
      }
      const wanted = search({ minutes, hours, days }, zone, fromMs - (fromMs % MINUTE), toMs)
      return found.join() === wanted.filter(ms => ms > fromMs).join()
    },
  )
  fc.assert(property, { numRuns: 60 })
  t.end()
})

t.test('the next due time of an interval is later, and the same from every moment before it', t => {
  const period = fc.constantFrom(
    'P1D',
    'P1M',
    'PT1H',
    'P2W',
    'P1DT1H',
    'PT7M',
    'P1Y',
    'PT1.5S',
    'P3M',
  )
  const property = fc.property(
    fc.constantFrom(...CHANGES),
    period,
    fc.nat(31 * DAY),
    fc.nat(3 * 365 * DAY),
    ([zone, day], text, beforeMs, afterMs) => {
      const startMs = Date.parse(day) - beforeMs
      const start = new Date(startMs).toISOString()
      const schedule = parseSchedule(`R/${start}/${text}`, zone, 0)
      const from = startMs + afterMs
      const due = next(schedule, from)!
      const following = next(schedule, due)!
      return due > from && following > due && next(schedule, due - 1) === due
    },
  )
  fc.assert(property, { numRuns: 300 })
  t.end()
})

t.test('any text is parsed, or rejected with a ScheduleError', t => {
  const word = fc.stringMatching(/^[0-9*,/A-Za-z:.+-]{0,12}$/)
  const text = fc.oneof(
    fc.string(),
    fc.array(word, { minLength: 5, maxLength: 5 }).map(words => words.join(' ')),
    fc.tuple(word, word).map(([start, period]) => `R2/${start}/P${period}`),
  )
  const property = fc.property(text, given => {
    try {
      const schedule = parseSchedule(given, undefined, 0)
      const due = next(schedule, 0)
      return due === undefined || due > 0
    } catch (error) {
      return (error as Error).constructor.name === 'ScheduleError'
    }
  })
  fc.assert(property, { numRuns: 3_000 })
  t.end()
})
