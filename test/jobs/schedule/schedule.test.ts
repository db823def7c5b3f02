// Due times of schedules, including month ends and daylight saving transitions.

import t from 'tap'
import {
  next,
  parsePeriod,
  parseSchedule,
  scheduleText,
  timeText,
} from '../../../src/jobs/schedule/schedule.ts'

const at = (text: string): number => Date.parse(text)
const NOW = at('2024-01-01T00:00:00Z')

/** The first due times after an instant, in the zone's local time. */
function times(text: string, zone: string, after: string, count: number): string[] {
  const schedule = parseSchedule(text, zone, NOW)
  const found: string[] = []
  let ms: number | undefined = at(after)
  while (found.length < count && (ms = next(schedule, ms)) !== undefined) {
    found.push(timeText(ms, zone).replace(':00.000', ''))
  }
  return found
}

t.test('cron shortcuts are case-insensitive', t => {
  const [first] = times('@Weekly', 'Europe/Berlin', '2024-01-02', 1)
  t.equal(first, '2024-01-07T00:00+01:00')
  t.end()
})

t.test('a daily interval keeps its local time, and PT24H does not', t => {
  const daily = 'R/2024-03-29T02:15:00Z/P1D'
  t.same(times(daily, 'Europe/Berlin', '2024-01-01', 4), [
    '2024-03-29T02:15+01:00',
    '2024-03-30T02:15+01:00',
    '2024-03-31T03:15+02:00',
    '2024-04-01T02:15+02:00',
  ])
  t.same(times('R/2024-10-26T02:15:00Z/P1D', 'Europe/Berlin', '2024-01-01', 3), [
    '2024-10-26T02:15+02:00',
    '2024-10-27T02:15+02:00',
    '2024-10-28T02:15+01:00',
  ])
  t.same(times('R/2024-03-30T02:15:00Z/PT24H', 'Europe/Berlin', '2024-01-01', 2), [
    '2024-03-30T02:15+01:00',
    '2024-03-31T03:15+02:00',
  ])
  t.same(times('R/2024-03-30T12:00:00Z/PT24H', 'Europe/Berlin', '2024-01-01', 2), [
    '2024-03-30T12:00+01:00',
    '2024-03-31T13:00+02:00',
  ])
  t.end()
})

t.test('without a time zone, the UTC offset is fixed', t => {
  const schedule = parseSchedule('R/2024-03-30T12:00:00+01:00/P1D', undefined, NOW)
  const first = next(schedule, NOW)!
  t.equal(first, at('2024-03-30T11:00:00Z'))
  t.equal(next(schedule, first), at('2024-03-31T11:00:00Z'))
  t.end()
})

t.test('a monthly job of the 31st runs on the last day of each month', t => {
  t.same(times('R/2024-01-31T08:00:00Z/P1M', 'UTC', '2024-01-01', 5), [
    '2024-01-31T08:00Z',
    '2024-02-29T08:00Z',
    '2024-03-31T08:00Z',
    '2024-04-30T08:00Z',
    '2024-05-31T08:00Z',
  ])
  t.same(times('R/2024-02-29T08:00:00Z/P1Y', 'UTC', '2026-01-01', 3), [
    '2026-02-28T08:00Z',
    '2027-02-28T08:00Z',
    '2028-02-29T08:00Z',
  ])
  t.end()
})

t.test('cron expressions handle skipped and repeated local times', t => {
  t.same(times('30 2 * * *', 'America/New_York', '2024-03-09T12:00Z', 2), [
    '2024-03-10T03:30-04:00',
    '2024-03-11T02:30-04:00',
  ])
  t.same(times('30 1 * * *', 'America/New_York', '2024-11-02T12:00Z', 2), [
    '2024-11-03T01:30-04:00',
    '2024-11-04T01:30-05:00',
  ])
  t.same(
    times('30 * * * *', 'Europe/Berlin', '2024-10-26T23:45Z', 4),
    ['02:30+02:00', '02:30+01:00', '03:30+01:00', '04:30+01:00'].map(time => `2024-10-27T${time}`),
  )
  t.same(
    times('30 * * * *', 'Europe/Berlin', '2024-03-31T00:00Z', 3),
    ['01:30+01:00', '03:30+02:00', '04:30+02:00'].map(time => `2024-03-31T${time}`),
  )
  // At the same moment as the run of three o'clock: they are one.
  t.same(times('30 2,3 * * *', 'Europe/Berlin', '2024-03-30T12:00Z', 2), [
    '2024-03-31T03:30+02:00',
    '2024-04-01T02:30+02:00',
  ])
  t.end()
})

t.test('Lord Howe changes its clocks by half an hour', t => {
  const zone = 'Australia/Lord_Howe'
  t.same(times('15 2 * * *', zone, '2024-10-05T00:00Z', 2), [
    '2024-10-06T02:45+11:00',
    '2024-10-07T02:15+11:00',
  ])
  t.same(times('R/2024-10-04T02:15:00Z/P1D', zone, '2024-10-05T00:00Z', 2), [
    '2024-10-06T02:45+11:00',
    '2024-10-07T02:15+11:00',
  ])
  t.same(
    times('45 * * * *', zone, '2024-04-06T14:00Z', 4),
    ['01:45+11:00', '01:45+10:30', '02:45+10:30', '03:45+10:30'].map(time => `2024-04-07T${time}`),
  )
  t.end()
})

t.test('cron fields accept names, steps, ranges and lists', t => {
  const from = '2024-05-01T00:00Z'
  const days = (line: string, count: number) =>
    times(line, 'UTC', from, count).map(time => time.slice(5, 16))
  t.same(days('15 2 * * *', 2), ['05-01T02:15', '05-02T02:15'])
  t.same(days('*/20 9-10 * * mon-fri', 4), [
    '05-01T09:00',
    '05-01T09:20',
    '05-01T09:40',
    '05-01T10:00',
  ])
  t.same(days('0 0 * jun,DEC Sat-sun', 3), ['06-01T00:00', '06-02T00:00', '06-08T00:00'])
  t.same(days('0 0 13 * 5', 3), ['05-03T00:00', '05-10T00:00', '05-13T00:00'])
  t.same(days('0 0 29 2 *', 1), ['02-29T00:00'])
  t.same(days('5/25 3 1 * *', 3), ['05-01T03:05', '05-01T03:30', '05-01T03:55'])
  t.end()
})

t.test('an invalid schedule is rejected with the reason', t => {
  const refused = (text: string, zone?: string) => {
    try {
      return void parseSchedule(text, zone, NOW)
    } catch (error) {
      return (error as Error).message
    }
  }
  t.match(refused('tomorrow'), /is not a schedule: expected five cron fields/)
  t.match(refused('R/2024-01-01T00:00:00Z/PT0.5S'), /shorter than a second/)
  t.match(refused('R/2024-01-01T00:00:00Z'), /is not a schedule/)
  t.match(refused('R/1969-12-31T00:00:00Z/P1D'), /before 1970/)
  t.match(refused('R/yesterday/P1D'), /is not a time/)
  t.match(refused('R//1D'), /is not a period/)
  t.match(refused('R//-P1D'), /is not a period/)
  t.match(refused('60 * * * *'), /'60' is not a valid minute: expected 0 to 59/)
  t.match(refused('0 0 * * mo'), /'mo' is not a valid day of the week: .* SUN to SAT/)
  t.match(refused('0 0 30 2 *'), /matches no existing date/)
  t.match(refused('*/0 * * * *'), /not a valid minute/)
  t.match(refused('R//P1D', 'Europe/Berln'), /not a time zone/)
  t.end()
})

t.test('a schedule is shown from its next due time on, in its own zone', t => {
  const schedule = parseSchedule('R5/2024-03-01T02:15:00Z/P1D', 'Europe/Berlin', NOW)
  t.equal(
    scheduleText(schedule, at('2024-04-01T00:15Z'), 3),
    'R3/2024-04-01T02:15:00.000+02:00/P1D',
  )
  const again = parseSchedule(
    scheduleText(schedule, at('2024-04-01T00:15Z'), 3),
    'Europe/Berlin',
    NOW,
  )
  t.equal(next(again, NOW), at('2024-04-01T00:15Z'))
  t.equal(
    scheduleText(parseSchedule('R//PT1M', undefined, NOW), NOW, undefined),
    'R/2024-01-01T00:00:00.000Z/PT1M',
  )
  t.equal(parseSchedule('R1//P', 'PST', NOW).zone, 'America/Los_Angeles')
  t.equal(parseSchedule('R1//P', 'GMT+2', NOW).zone, '+02:00')
  t.equal(parseSchedule('R1//P', 'UTC-0330', NOW).zone, '-03:30')
  t.end()
})

t.test('a period has the length of all its parts, and a month has thirty days', async t => {
  const DAY = 86_400_000
  t.equal(parsePeriod('P2Y3M2W5DT6H7M8.009S'), (27 * 30 + 19) * DAY + 22_028_009)
  for (const text of ['P', 'pt', 'PT0S']) t.equal(parsePeriod(text), 0, text)
  for (const text of ['xP', 'PTx', 'T']) t.throws(() => parsePeriod(text), /is not a period/)
})

t.test('the n-th due time adds each part of the period n times', async t => {
  for (const [period, third] of [
    ['P2Y', '2028-01-10T00:00Z'],
    ['P1Y1M', '2026-03-10T00:00Z'],
    ['P1M1W', '2024-03-24T00:00Z'],
    ['P1W1D', '2024-01-26T00:00Z'],
    ['P3W', '2024-02-21T00:00Z'],
    ['P2DT2H3M', '2024-01-14T04:06Z'],
    ['PT1S', '2024-01-10T00:00:02.000Z'],
    ['PT2.25S', '2024-01-10T00:00:04.500Z'],
  ] as const)
    t.equal(times(`R/2024-01-10/${period}`, 'UTC', '2024-01-01', 3)[2], third, period)
})

t.test('no due time is missed, however old the start is', async t => {
  for (const [period, after, due] of [
    ['P1M', '2024-07-30T00:00Z', '2024-07-31T00:00Z'],
    ['P1Y1M', '2015-01-01T00:00Z', '2015-03-31T00:00Z'],
    ['P1M1W', '2000-03-08T00:00Z', '2000-04-14T00:00Z'],
    ['P4W1D', '2001-01-01T00:00Z', '2001-01-13T00:00Z'],
    ['P1DT12H', '2000-03-01T00:00Z', '2000-03-02T12:00Z'],
    ['PT1S', '2024-01-01T00:00:59Z', '2024-01-01T00:01Z'],
  ] as const)
    t.strictSame(times(`R/2000-01-31/${period}`, 'UTC', after, 1), [due], period)
})

t.test('an interval ends with a period of zero, and where calendars end', async t => {
  const count = (text: string) => times(text, 'UTC', '1969-01-01', 3).length
  t.strictSame(['R1/1970-01-01/P', 'R0/1970-01-01/PT0S'].map(count), [1, 1])
  t.strictSame(['R/1970-01-01/P300000Y', 'R/1970-01-01/PT2399999976H'].map(count), [1, 2])
})

t.test('a start may be a date alone, and may have its offset in each form', async t => {
  for (const [start, zone, utc] of [
    ['2024-03-01', 'UTC', '00:00'],
    ['2024-03-01t05:00z', 'UTC', '05:00'],
    ['2024-03-01T05:00', 'UTC', '05:00'],
    ['2024-03-01T05:00+02', '+02:00', '03:00'],
    ['2024-03-01T05:00-0130', '-01:30', '06:30'],
    ['2024-03-01T05:00:00+01:30', '+01:30', '03:30'],
  ] as const) {
    const schedule = parseSchedule(` r/${start}/P1D `, undefined, NOW)
    t.strictSame([schedule.zone, next(schedule, NOW)], [zone, at(`2024-03-01T${utc}Z`)], start)
    t.notOk('count' in schedule)
  }
})

t.test('a time zone may be an offset, with or without GMT or UTC before it', async t => {
  const zoneOf = (name: string) => parseSchedule('@daily', name, NOW).zone
  t.strictSame(['+5', '-11', 'GMT+5:30', 'UTC+1245', 'Z', 'Etc/GMT+2', ''].map(zoneOf), [
    ...['+05:00', '-11:00', '+05:30', '+12:45', 'UTC', 'Etc/GMT+2', 'UTC'],
  ])
  for (const name of ['GMT+2x', '+25', 'constructor'])
    t.throws(() => zoneOf(name), /not a time zone/)
})

t.test('each invalid part of a schedule has its own error', async t => {
  for (const [text, message] of [
    ['Rx/2024-01-01/P1D', /expected R\[n\]/],
    ['RR/2024-01-01/P1D', /expected R\[n\]/],
    ['R/2024-01-01/P1D/', /expected R\[n\]/],
    ['run', /expected five cron fields/],
    ['0 0 * * * *', /expected five cron fields/],
    ['constructor', /expected five cron fields/],
    ['R9007199254740992//P1D', /is too large/],
    ['R2//P', /is zero/],
    ['R//PT0.999S', /shorter than a second/],
    ['R/2024-01-01T00:00+25/P1D', /is not a time/],
    ['0 24 * * *', /^'24' is not a valid hour: expected 0 to 23$/],
    ['0 0 0 * *', /^'0' is not a valid day of the month: expected 1 to 31$/],
    ['0 0 * 13 *', /^'13' is not a valid month: expected 1 to 12 or JAN to DEC$/],
    ['0 0 * * 8', /^'8' is not a valid day of the week: expected 0 to 7 or SUN to SAT$/],
    ['0 0 31 apr,jun *', /matches no existing date/],
  ] as const)
    t.throws(() => parseSchedule(text, undefined, NOW), message, text)
  for (const part of ['*-5', '5-4', '5-0', '-5', '5-', '5/x', '5!', ''])
    t.throws(() => parseSchedule(`1,${part} * * * *`, undefined, NOW), {
      message: `'${part}' is not a valid minute`,
    })
})

t.test('cron values may be in any order, and may be names', async t => {
  const days = (line: string, count: number) =>
    times(line, 'UTC', '2024-05-01T00:00Z', count).map(time => time.slice(2, 16))
  for (const [line, ...due] of [
    ['59,9,10  23 * * *', '24-05-01T23:09', '24-05-01T23:10', '24-05-01T23:59'],
    ['10-30/15 5 * * *', '24-05-01T05:10', '24-05-01T05:25', '24-05-02T05:10'],
    ['0 0 * * 0-0', '24-05-05T00:00', '24-05-12T00:00'],
    ['0 0 * * sun-sun', '24-05-05T00:00', '24-05-12T00:00'],
    ['0 0 * * 7', '24-05-05T00:00', '24-05-12T00:00'],
    ['0 0 */10 mar *', '25-03-01T00:00', '25-03-11T00:00'],
    ['0 0 31 feb,dec *', '24-12-31T00:00'],
    ['0 0 1,31 feb *', '25-02-01T00:00'],
    ['0 0 31 feb mon', '25-02-03T00:00'],
    ['0 0 */2 * mon', '24-05-13T00:00', '24-05-27T00:00'],
    ['0 0 10 * */5', '24-05-10T00:00', '24-11-10T00:00'],
    ['0 12 * jun *', '24-06-01T12:00'],
    [' @Hourly ', '24-05-01T01:00'],
  ] as const)
    t.strictSame(days(line, due.length), due, line)
  t.equal(scheduleText(parseSchedule(' 1  2 * * * ', undefined, NOW), NOW, 3), '1 2 * * *')
})

t.test('a run that a transition moves may follow one with a later local time', async t => {
  const zone = 'Australia/Lord_Howe'
  t.strictSame(times('20,35 2 * * *', zone, '2024-10-05T00:00Z', 3), [
    '2024-10-06T02:35+11:00',
    '2024-10-06T02:50+11:00',
    '2024-10-07T02:20+11:00',
  ])
  t.strictSame(
    times('0 * * * *', 'Europe/Berlin', '2024-10-27T00:30Z', 2),
    ['02:00+01:00', '03:00+01:00'].map(time => `2024-10-27T${time}`),
  )
})
