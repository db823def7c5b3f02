// Planning of due runs: catch-up, backlog and overlap.

import t from 'tap'
import { firstPosition, type Plan, planDue } from '../../../src/jobs/runs/due.ts'
import { parseSchedule } from '../../../src/jobs/schedule/schedule.ts'
import { HOUR, jobOf, MINUTE, START } from '../fixture.ts'

type Definition = { readonly schedule: string; readonly [field: string]: unknown }

/** The plan for a schedule that began with the year 2026, and of which nothing was run. */
function plan(json: Definition, nowMs: number, more: object = {}): Plan {
  const job = jobOf(json)
  const schedule = parseSchedule(json.schedule, undefined, START)
  const position = firstPosition(schedule, START)
  const idle = { isBusy: false, hasWaiting: false, pending: 0, catchUp: 'once' as const }
  return planDue({ job, schedule, position, nowMs, ...idle, ...more })
}

const hourly = (count: number | '') => `R${count}/2026-01-01T00:00:00Z/PT1H`

t.test('catchUp: once uses one repetition for all missed due times', t => {
  const nowMs = START + 5 * HOUR + 1
  t.same(plan({ schedule: hourly(3) }, nowMs), {
    position: { nextMs: START + 6 * HOUR, left: 2 },
    decisions: [{ action: 'run', dueMs: START, untilMs: nowMs }],
  })
  t.end()
})

t.test('skipped due times use up repetitions, and form one decision', t => {
  const json = { schedule: hourly(10), catchUp: 'none' }
  const { position, decisions } = plan(json, START + 5 * HOUR)
  t.same(position, { nextMs: START + 6 * HOUR, left: 4 })
  t.match(decisions, [
    { action: 'skip', dueMs: START, untilMs: START + 4 * HOUR },
    { action: 'run', dueMs: START + 5 * HOUR },
  ])
  const endless = plan({ ...json, schedule: hourly('') }, START + 5 * HOUR)
  t.same(
    endless.decisions.map(({ action }) => action),
    ['skip', 'run'],
  )
  t.end()
})

t.test('a run that is a little late is not missed', t => {
  const json = { schedule: 'R/2026-01-01T00:00:00Z/PT20S', concurrent: true, catchUp: 'none' }
  t.equal(plan(json, START + MINUTE).decisions.filter(({ action }) => action === 'run').length, 4)
  const { decisions } = plan(json, START + MINUTE + 1)
  t.same(
    decisions.map(({ action }) => action),
    ['skip', 'run', 'run', 'run'],
  )
  t.end()
})

t.test('only the latest hundred due times of a backlog get a run', async t => {
  const nowMs = START + 300 * HOUR
  for (const [schedule, lastMs, everyMs, position] of [
    ['R/2026-01-01T00:00:00Z/PT1S', nowMs, 1_000, { nextMs: nowMs + 1_000 }],
    [hourly(1_000), nowMs, HOUR, { nextMs: nowMs + HOUR, left: 699 }],
    [hourly(150), START + 149 * HOUR, HOUR, { left: 0 }],
    ['* * 1 1 *', START + 24 * HOUR - MINUTE, MINUTE, { nextMs: Date.UTC(2027, 0) }],
  ] as const) {
    const found = plan({ schedule, concurrent: true, catchUp: 'all' }, nowMs)
    const [skip, ...runs] = found.decisions
    t.match(skip, { action: 'skip', untilMs: lastMs - 100 * everyMs, why: /latest 100/ }, schedule)
    t.strictSame(
      runs,
      Array.from({ length: 100 }, (_, n) => ({
        action: 'run',
        dueMs: lastMs - (99 - n) * everyMs,
      })),
    )
    t.strictSame(found.position, position)
  }
})

t.test('any number of missed due times is skipped in one step', async t => {
  const json = { schedule: 'R9000000000/1970-01-01T00:00:00Z/PT1S', catchUp: 'none' }
  const { position } = plan(json, START)
  t.strictSame(position, { nextMs: START + 1_000, left: 9e9 - START / 1_000 - 1 })
})

t.test('due times during an active run follow the overlap policy', t => {
  const nowMs = START + HOUR
  const busy = (json: object, hasWaiting = false) =>
    plan({ schedule: hourly(''), epsilon: 'P1D', ...json }, nowMs, { isBusy: true, hasWaiting })
  const actions = ({ decisions }: Plan) => decisions.map(({ action }) => action)
  t.same(actions(busy({})), ['wait', 'merge'])
  t.same(actions(busy({}, true)), ['merge'])
  t.same(actions(busy({ concurrent: true })), ['run', 'run'])
  t.same(actions(busy({ overlap: 'skip', concurrent: true })), ['skip'])
  const all = busy({ catchUp: 'all' })
  t.same(all.decisions, [])
  t.same(all.position, { nextMs: START })
  t.end()
})
