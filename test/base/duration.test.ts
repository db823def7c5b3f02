import t from 'tap'
import * as d from '../../src/base/duration.ts'
import fc from '../properties.ts'

/** Makes a pattern for `t.throws`, whose type has only the fields of `Error`. */
const expected = (message: RegExp, hint: RegExp): Error =>
  ({ name: 'UserError', code: 'invalid_value', message, hint }) as unknown as Error

const { formatDuration, parseDuration } = d

t.test('a text is read as milliseconds', async t => {
  const cases: Readonly<Record<string, number>> = {
    '10ns': 0.00001,
    '15us': 0.015,
    '200ms': 200,
    '15secs': 15_000,
    '1.1secs': 1_100,
    '1.5mins': 90_000,
    '.25mins': 15_000,
    '2hrs': 7_200_000,
    '1days': 86_400_000,
    '2weeks': 1_209_600_000,
    '0ns': 0,
  }
  for (const [text, ms] of Object.entries(cases)) t.equal(parseDuration(text), ms, text)
})

t.test('milliseconds are printed as text', async t => {
  const cases: readonly (readonly [number, string])[] = [
    [0, '0ns'],
    [0.00001, '10ns'],
    [0.015, '15us'],
    [0.0155, '15500ns'],
    [200, '200ms'],
    [1_500, '1500ms'],
    [15_000, '15secs'],
    [60_000, '1mins'],
    [90_000, '90secs'],
    [600_000, '10mins'],
    [86_400_000, '1days'],
    [864_000_000, '10days'],
    [1_209_600_000, '2weeks'],
    [3_600_001, '60.0000166666667mins'],
    [-15_000, '-15secs'],
  ]
  for (const [ms, text] of cases) t.equal(formatDuration(ms), text)
})

t.test('durations in the program are milliseconds', async t => {
  const two = [d.milliseconds, d.seconds, d.minutes, d.hours, d.days, d.weeks].map(unit => unit(2))
  t.strictSame(two, [2, 2_000, 120_000, 7_200_000, 172_800_000, 1_209_600_000])
})

t.test('a printed duration is read as the same duration, within 15 digits', async () => {
  const units = fc.constantFrom(d.milliseconds, d.seconds, d.minutes, d.hours, d.days, d.weeks)
  fc.assert(
    fc.property(fc.nat(10_000), units, (n, unit) => {
      return Math.abs(parseDuration(formatDuration(unit(n))) - unit(n)) < 0.001
    }),
  )
})

t.test('errors say what is wrong and suggest what was meant', async t => {
  const hints: Readonly<Record<string, readonly [RegExp, RegExp]>> = {
    '15': [/'15' is not a duration: missing unit/, /15secs; the units are ns, us, ms, secs/],
    '15s': [/unknown unit 's'/, /15secs/],
    '3 hours': [/unknown unit ' hours'/, /3hrs/],
    '3 mins': [/unknown unit ' mins'/, /3mins/],
    '2fortnights': [/unknown unit 'fortnights'/, /2secs/],
    '1e3secs': [/unknown unit 'e3secs'/, /1secs/],
    '-1secs': [/negative value/, /15secs/],
    secs: [/missing number/, /1\.5mins/],
    '': [/missing number/, /200ms/],
    '5toString': [/unknown unit 'toString'/, /5secs/],
  }
  for (const [text, [message, hint]] of Object.entries(hints)) {
    t.throws(() => parseDuration(text), expected(message, hint), text)
  }
})

t.test('errors suggest the Mesos unit for common unit names', async t => {
  const meant: Readonly<Record<string, string>> = {
    secs: 's sec second seconds Seconds constructor',
    mins: 'm min minute minutes M',
    hrs: 'h hr hour hours',
    days: 'd day DAYS',
    weeks: 'w week',
    ms: 'msec msecs millis MS',
  }
  for (const [unit, names] of Object.entries(meant)) {
    for (const name of names.split(' ')) {
      const hint = `Write for example 7${unit}; the units are ns, us, ms, secs, mins, hrs, days, weeks.`
      t.throws(() => parseDuration(`7${name}`), { hint } as never, name)
    }
  }
})
