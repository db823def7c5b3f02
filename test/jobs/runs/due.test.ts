// Planning of due runs: catch-up, backlog and overlap.

import t from 'tap'
import { readJob } from '../../../src/jobs/definition/read-job.ts'
import { firstPosition, type Plan, planDue } from '../../../src/jobs/runs/due.ts'
import { type End, outcomeOf } from '../../../src/jobs/runs/outcome.ts'
import { startOf } from '../../../src/jobs/runs/parents.ts'
import type { Run } from '../../../src/jobs/runs/run.ts'
import { parseSchedule } from '../../../src/jobs/schedule/schedule.ts'
import { TestBed } from '../test-bed.ts'

const DEFAULTS = { epsilon: 'PT60S', cpus: 0.1, mem: 128, disk: 256, user: 'root' }
const MINUTE = 60_000
const HOUR = 60 * MINUTE
const START = Date.parse('2026-01-01T00:00:00Z')

const jobOf = (json: object) => readJob({ name: 'a', ...json }, DEFAULTS, START)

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

t.test('failures use up retries, and dropped launches only back off', t => {
  const run: Run = {
    job: 'a',
    dueMs: START,
    attempt: 0,
    failures: 0,
    drops: 0,
    roots: { a: START },
    cause: 'schedule',
    state: 'running',
    arguments: '-x',
  }
  const rules = { retryMs: MINUTE, disableAfter: 2 }
  const job = jobOf({ retries: 1, errorsSinceLastSuccess: 1, softError: true })
  const after = (end: End, changes: Partial<Run> = {}, of = job) =>
    outcomeOf(of, { ...run, ...changes }, { end, message: 'why', nowMs: START }, rules)
  t.match(after('success'), { triggers: true, job: { successCount: 1, errorsSinceLastSuccess: 0 } })
  const failed = after('failure')
  t.match(failed, {
    run: { state: 'failure', message: 'why', endedMs: START },
    retry: {
      attempt: 1,
      failures: 1,
      state: 'queued',
      notBeforeMs: START + MINUTE,
      arguments: '-x',
    },
    triggers: false,
  })
  t.equal(failed.job, job)
  const last = after('failure', { failures: 1 })
  t.match(last, { triggers: true, isFinalFailure: true, job: { disabled: true, errorCount: 1 } })
  t.notOk(last.retry)
  const pauses = [0, 1, 5, 6, 100].map(
    drops => after('dropped', { drops }).retry!.notBeforeMs! - START,
  )
  t.same(pauses, [1_000, 2_000, 32_000, 60_000, 60_000])
  t.match(after('dropped', { failures: 1 }).retry, { attempt: 1, failures: 1 })
  t.notOk(after('killed').retry)
  t.notOk(after('lost', { isUnwanted: true }).retry)
  t.end()
})

t.test('a job with several parents uses one success of each', t => {
  // Without a common root, one success of each is enough, and all earlier ones are used up.
  t.same(startOf([[{ x: 1 }, { x: 2 }], [{ y: 1 }]], 1), {
    roots: { x: 2, y: 1 },
    edges: [[], []],
  })
  t.equal(startOf([[{ x: 1 }], []], 0), undefined)
  // One parent is a round behind: the child runs for each round.
  t.same(startOf([[{ x: 1 }, { x: 2 }], [{ x: 1 }]], 1), {
    roots: { x: 1 },
    edges: [[{ x: 2 }], []],
  })
  t.equal(startOf([[{ x: 1 }], [{ x: 2 }]], 1), undefined)
  t.end()
})

for (const [retryMs, starts] of [
  [10 * MINUTE, 1],
  [1_000, 2],
] as const) {
  t.test(`an agent returns after two minutes, with a retry delay of ${retryMs} ms`, async t => {
    const bed = new TestBed({
      agents: 2,
      program: () => ({ durationMs: 10 * MINUTE }),
      flags: [`--failure_retry=${retryMs}`],
    })
    await bed.advance(5_000)
    await bed.post({ name: 'a', command: 'x' })
    await bed.advance(MINUTE)
    const agent = bed.cluster.agents.find(
      ({ address }) => address.split(':')[0] === bed.starts[0]!.environment['HOST'],
    )!
    const cut = bed.cluster.world.partition([agent.address], ['10.0.0.1:5050'])
    await bed.advance(2 * MINUTE)
    t.match(await bed.get('/job/history/a'), [{}, { message: /./, status: 'Fail' }])
    cut.mend()
    await bed.advance(20 * MINUTE)
    t.equal(bed.starts.length, starts)
    t.match(await bed.job('a'), { successCount: 1, errorCount: 0 })
    await bed.stop()
  })
}

t.test('a lost task counts once, however often it is reported', async t => {
  const bed = new TestBed({ program: () => ({ durationMs: 10 * MINUTE }) })
  await bed.advance(5_000)
  await bed.post({ name: 'a', command: 'x', retries: 0 })
  await bed.advance(MINUTE)
  const [agent] = bed.cluster.agents
  bed.cluster.crashMachine(agent!)
  await bed.advance(5 * MINUTE)
  t.equal((await bed.job('a')).errorCount, 1)
  const [run] = (await bed.get('/job/history/a')) as { taskId: string; slaveId: string }[]
  const task = { task_id: { value: run!.taskId }, agent_id: { value: run!.slaveId } }
  bed.scheduler.reconcile([task])
  await bed.advance(MINUTE)
  t.equal((await bed.job('a')).errorCount, 1)
  await bed.stop()
})
