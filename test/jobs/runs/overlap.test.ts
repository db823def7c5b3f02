// The overlap policy when a job changes, is disabled, or gets a lost task back.

import t from 'tap'
import { JobFixture, HOUR, HOURLY, MINUTE, START } from '../fixture.ts'

/** The task of the first run is lost for good, and the second run is due. */
function afterLoss(overlap: string) {
  const fixture = new JobFixture()
    .post({ schedule: HOURLY, retries: 0, overlap })
    .end('lost')
    .at(HOUR)
  return { fixture, lost: fixture.jobState.runsOf('a')[0]! }
}

t.test(
  'a lost task that comes back does not run beside a later run, unless runs may overlap',
  async t => {
    for (const [overlap, isAlive, goesOn] of [
      ['queue', true, false],
      ['skip', true, false],
      ['parallel', true, true],
      ['queue', false, true],
    ] as const) {
      const { fixture, lost } = afterLoss(overlap)
      fixture.launch()
      t.equal(fixture.lifecycle.resumeLost(lost, isAlive), goesOn, `${overlap}, alive: ${isAlive}`)
      t.strictSame(fixture.states(), [goesOn ? 'running' : 'failure', 'running'])
      if (!goesOn)
        t.notOk(
          fixture.lifecycle.resumeLost(fixture.jobState.runsOf('a')[0]!, false),
          'its end is ignored',
        )
    }
  },
)

t.test('a later run without a task waits for a lost task that has come back', async t => {
  const { fixture, lost } = afterLoss('queue')
  t.ok(fixture.lifecycle.resumeLost(lost, true))
  t.strictSame(fixture.states(), ['running', 'waiting'])
  t.strictSame(fixture.end('success').states(), ['success', 'queued'])
})

t.test('a job that is disabled by failures skips its waiting run', async t => {
  const fixture = new JobFixture({ disableAfter: 1 }).post({ schedule: HOURLY, retries: 0 })
  fixture.launch()
  t.strictSame(fixture.at(HOUR).end('failure').states(), ['failure', 'skipped'])
})

t.test('a waiting run starts once its job allows overlap', async t => {
  const fixture = new JobFixture().post({ schedule: HOURLY })
  fixture.launch()
  t.strictSame(fixture.at(HOUR).states(), ['running', 'waiting'])
  t.strictSame(fixture.post({ schedule: HOURLY, overlap: 'parallel' }).states(), [
    'running',
    'queued',
  ])
})

t.test('posting an empty start again keeps the due times of an unlimited schedule', async t => {
  const FUTURE = 'R/2026-01-01T00:10:00Z/PT15M'
  for (const [first, second, nextMinute] of [
    ['R//PT15M', 'R//PT15M', 15],
    ['R//PT15M', 'R//PT20M', 21],
    ['R//PT15M', 'R5//PT15M', 16],
    ['R5//PT15M', 'R//PT15M', 16],
    [FUTURE, 'R//PT15M', 16],
  ] as const) {
    for (const scheduleTimeZone of ['', 'Asia/Kathmandu']) {
      const fixture = new JobFixture().post({
        schedule: first,
        scheduleTimeZone: first === FUTURE ? '' : scheduleTimeZone,
      })
      fixture.at(MINUTE).post({ schedule: second, scheduleTimeZone })
      t.equal(
        fixture.jobState.positionOf('a').nextMs,
        START + nextMinute * MINUTE,
        `${first}, then ${second}`,
      )
    }
  }
})
