// Changes of a job's schedule, and the deadline of its runs.

import t from 'tap'
import { removeJob } from '../../../src/jobs/runs/jobs.ts'
import { JobFixture, HOUR, MINUTE, START } from '../fixture.ts'
import { TestBed } from '../test-bed.ts'

const DAILY = 'R/2025-12-20T06:00:00Z/P1D'
const next = (fixture: JobFixture, name = 'a') => fixture.jobState.positionOf(name)

t.test('a changed schedule runs nothing before its next due time', async t => {
  for (const [change, hours] of [
    [{ schedule: 'R/2025-12-20T07:00:00Z/P1D' }, 7],
    [{ schedule: 'R/2025-12-20T07:00:00Z/P1D', catchUp: 'all' }, 7],
    [{ schedule: 'R/2025-12-20T06:00:00.000Z/P1D' }, 6],
    [{ schedule: DAILY, scheduleTimeZone: 'Europe/Berlin' }, 5],
    [{ schedule: 'R/2025-12-31T23:59:50Z/PT10S' }, 1 / 360],
    [{ schedule: 'R//PT2H' }, 2],
    [{ schedule: 'R20/2025-12-20T07:00:00Z/P1D' }, 7],
  ] as const) {
    for (const disabled of [false, true]) {
      const fixture = new JobFixture().post({ schedule: DAILY }).end('success')
      fixture.post({ schedule: DAILY, disabled }).post(change)
      t.strictSame([fixture.states(), next(fixture).nextMs], [['success'], START + hours * HOUR])
    }
  }
})

t.test('past due times of a changed schedule use up its count', async t => {
  const fixture = new JobFixture().post({ schedule: 'R5/2025-12-20T06:00:00Z/P1D' }).end('success')
  t.equal(next(fixture.post({ schedule: 'R5/2025-12-20T06:00Z/P1D' })).left, 4, 'only respelled')
  t.equal(next(fixture.post({ schedule: 'R5/2025-12-30T07:00Z/P1D' })).left, 3)
  const json = { name: 'a', schedule: 'R5/2025-12-20T07:00Z/P1D' }
  t.match((await fixture.request('POST', '/iso8601', json)).headers, {
    warning: /no due time left/,
  })
  t.strictSame(fixture.states(), ['success'])
})

t.test('a one-off job runs again when it is posted with the present time', async t => {
  const fixture = new JobFixture().post().end('success').at(HOUR).post().end('success')
  fixture.at(2 * HOUR).post({ schedule: 'R1/2026-01-01T01:59:58Z/P' })
  t.strictSame(fixture.states(), ['success', 'success', 'queued'])
})

t.test('a schedule that is posted as it was shown before its last run repeats nothing', async t => {
  const fixture = new JobFixture().post({ schedule: 'R5/2026-01-01T00:00:00Z/PT1H' }).end('success')
  const shown = await fixture.get<object>('/job/a')
  fixture
    .at(HOUR + 1)
    .end('success')
    .post(shown)
  t.strictSame([fixture.states().length, next(fixture)], [2, { nextMs: START + 2 * HOUR, left: 3 }])
})

t.test('a job that inherits the schedule of a disabled parent is disabled', async t => {
  const fixture = new JobFixture().post({ schedule: DAILY, disabled: true })
  removeJob(fixture.post({ name: 'b', parents: ['a'] }).jobState, 'a', START)
  t.strictSame(
    [fixture.at(MINUTE).states('b'), next(fixture, 'b')],
    [[], { nextMs: START + 6 * HOUR }],
  )
  t.equal(fixture.job('b').disabled, true)
  t.strictSame(fixture.at(7 * HOUR).states('b'), [])
})

t.test('a time zone in brackets is read, and survives posting the job as shown', async t => {
  for (const start of ['02:00:00+01:00', '01:00:00Z', '02:00']) {
    const fixture = new JobFixture().post({ schedule: `R/2026-03-27T${start}[Europe/Berlin]/P1W` })
    fixture.post(await fixture.get<object>('/job/a'))
    t.strictSame(await fixture.get('/job/next/a?count=2'), [
      '2026-03-27T02:00:00.000+01:00',
      '2026-04-03T02:00:00.000+02:00',
    ])
  }
  const post = (start: string) => () =>
    new JobFixture().post({ schedule: `R/2026-07-01T${start}/P1D` })
  t.throws(post('02:00+01:00[Europe/Berlin]'), /is not a time in Europe\/Berlin/)
  t.throws(post('02:00[Europe/Atlantis]'), /is not a time zone/)
})

t.test('a run that gets no offer within its epsilon follows catchUp', async t => {
  const schedule = 'R/2026-01-01T00:00:00Z/PT1H'
  for (const [json, states] of [
    [{ catchUp: 'none' }, ['skipped', 'skipped', 'skipped']],
    [{ catchUp: 'once', overlap: 'parallel' }, ['skipped', 'skipped', 'queued']],
    [{ catchUp: 'all', overlap: 'parallel' }, ['queued', 'queued', 'queued']],
  ] as const) {
    const fixture = new JobFixture()
      .post({ schedule, ...json })
      .at(HOUR)
      .at(2 * HOUR)
    t.strictSame(fixture.at(2 * HOUR + 2 * MINUTE).states(), states)
  }
  const exempt = new JobFixture().post({ schedule, catchUp: 'none' }).end('failure').runNow()
  t.strictSame(exempt.at(30 * MINUTE).states(), ['failure', 'queued', 'waiting'])
})

t.test('the deadline is checked when the offer comes', async t => {
  const bed = new TestBed({ agents: 0 })
  await bed.advance(5_000)
  for (const epsilon of ['PT5S', 'PT50S'])
    await bed.post({ name: epsilon, schedule: 'R//P1D', command: 'x', catchUp: 'none', epsilon })
  await bed.advance(10_000)
  bed.cluster.startAgent()
  await bed.advance(20_000)
  t.strictSame(
    bed.starts.map(({ job }) => job),
    ['PT50S'],
  )
  t.match(await bed.get('/job/history/PT5S'), [{ status: 'Skipped', message: /epsilon, PT5S/ }])
  await bed.stop()
})
