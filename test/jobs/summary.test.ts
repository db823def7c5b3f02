// The fields that `embed=runs` adds to the job summary.

import t from 'tap'
import { Desk, HOUR, HOURLY, MINUTE } from './desk.ts'

const summary = async (desk: Desk, query = '?embed=runs') =>
  (await desk.get<{ jobs: Record<string, unknown>[] }>(`/jobs/summary${query}`)).jobs[0]!

for (const more of [{ overlap: 'skip' }, { overlap: 'queue' }, { catchUp: 'all' }]) {
  t.test(`runs behind a hung one are missed: ${JSON.stringify(more)}`, async t => {
    const desk = new Desk().post({ schedule: HOURLY, ...more })
    desk.launch()
    t.match(await summary(desk), { missedRuns: 0 })
    for (const hour of [1, 2, 3]) desk.at(hour * HOUR)
    t.match(await summary(desk), { missedRuns: 3 })
    t.notOk('missedRuns' in (await summary(desk, '')))
  })
}

t.test('runs that get no offer are missed until one starts', async t => {
  const desk = new Desk().post({ schedule: HOURLY, catchUp: 'none' })
  for (const hour of [0, 1, 2]) desk.at(hour * HOUR).at(hour * HOUR + 2 * MINUTE)
  t.match(await summary(desk), { state: 'idle', missedRuns: 3 })
  desk.at(3 * HOUR).launch()
  t.match(await summary(desk), { missedRuns: 0 })
})

t.test('a killed run is reported until the next one ends', async t => {
  const desk = new Desk().post({ schedule: HOURLY }).end('success').at(HOUR).end('killed')
  t.match(await summary(desk), { status: 'success', lastRunKilled: true })
  t.match(await summary(desk.at(2 * HOUR).end('success')), { lastRunKilled: false })
})
