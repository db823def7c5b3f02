// The fields that `embed=runs` adds to the job summary.

import t from 'tap'
import { JobFixture, HOUR, HOURLY, MINUTE } from '../fixture.ts'

const summary = async (fixture: JobFixture, query = '?embed=runs') =>
  (await fixture.get<{ jobs: Record<string, unknown>[] }>(`/jobs/summary${query}`)).jobs[0]!

for (const more of [{ overlap: 'skip' }, { overlap: 'queue' }, { catchUp: 'all' }]) {
  t.test(`runs behind a hung one are missed: ${JSON.stringify(more)}`, async t => {
    const fixture = new JobFixture().post({ schedule: HOURLY, ...more })
    fixture.launch()
    t.match(await summary(fixture), { missedRuns: 0 })
    for (const hour of [1, 2, 3]) fixture.at(hour * HOUR)
    t.match(await summary(fixture), { missedRuns: 3 })
    t.notOk('missedRuns' in (await summary(fixture, '')))
  })
}

t.test('runs that get no offer are missed until one starts', async t => {
  const fixture = new JobFixture().post({ schedule: HOURLY, catchUp: 'none' })
  for (const hour of [0, 1, 2]) fixture.at(hour * HOUR).at(hour * HOUR + 2 * MINUTE)
  t.match(await summary(fixture), { state: 'idle', missedRuns: 3 })
  fixture.at(3 * HOUR).launch()
  t.match(await summary(fixture), { missedRuns: 0 })
})

t.test('a killed run is reported until the next one ends', async t => {
  const fixture = new JobFixture().post({ schedule: HOURLY }).end('success').at(HOUR).end('killed')
  t.match(await summary(fixture), { status: 'success', lastRunKilled: true })
  t.match(await summary(fixture.at(2 * HOUR).end('success')), { lastRunKilled: false })
})
