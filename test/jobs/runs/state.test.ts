// `JobState`: the changes that it passes to the store, and what a new leader loads.

import t from 'tap'
import { keyOf } from '../../../src/jobs/runs/run.ts'
import { JobState } from '../../../src/jobs/runs/state.ts'
import { HOUR, HOURLY, jobOf, runOf, START } from '../fixture.ts'

const NOTHING = { changes: [], events: [], soonestMs: Infinity, hasNewWork: false }

const stateOf = (tables: Record<string, Record<string, unknown>> = {}) =>
  new JobState(
    new Map(Object.entries(tables).map(([name, it]) => [name, new Map(Object.entries(it))])),
  )

/** Changes since the last call. A minus marks a removed record. */
const changed = (jobState: JobState) =>
  jobState.take().changes.map(it => `${'value' in it ? '+' : '-'}${it.table} ${it.key}`)

const childrenOf = (jobState: JobState, name: string) =>
  jobState.childrenOf(name).map(job => job.name)

t.test('an empty state has no jobs, runs or changes', async t => {
  const jobState = stateOf()
  t.strictSame(
    [jobState.runsOf('a'), jobState.childrenOf('a'), jobState.edgesOf(jobOf())],
    [[], [], []],
  )
  t.strictSame(jobState.positionOf('a'), {})
  t.equal(jobState.run('a', keyOf(runOf())), undefined)
  t.strictSame(jobState.take(), NOTHING)
  jobState.removeRun(runOf())
  jobState.removeJob('a')
  t.strictSame(changed(jobState), [`-runs ${START}:0:a`, '-jobs a'])
})

t.test('a new leader loads all records, with runs sorted by due time', async t => {
  const runs = [
    runOf({ state: 'failure' }),
    runOf({ attempt: 1, state: 'failure' }),
    runOf({ attempt: 2, state: 'running' }),
    runOf({ dueMs: START + HOUR, state: 'waiting' }),
  ]
  const child = jobOf({ name: 'c', parents: ['a', 'b'] })
  const jobState = stateOf({
    jobs: { a: jobOf({ schedule: HOURLY }), c: child },
    positions: { a: { nextMs: 7 } },
    edges: { 'b c': [{ b: 1 }] },
    runs: Object.fromEntries([1, 3, 2, 0].map(i => [keyOf(runs[i]!), runs[i]])),
  })
  t.strictSame(jobState.runsOf('a'), runs)
  t.strictSame([...jobState.open.values()], runs.slice(2))
  t.strictSame(jobState.positionOf('a'), { nextMs: 7 })
  t.strictSame(jobState.edgesOf(child), [[], [{ b: 1 }]])
  t.strictSame(jobState.childrenOf('a'), [child])
  t.equal(jobState.scheduleOf('a')?.kind, 'repeating')
  t.strictSame(jobState.take(), NOTHING)
})

t.test('a stored job with an unknown time zone is retained, without a schedule', async t => {
  const jobState = stateOf({ jobs: { a: { ...jobOf(), scheduleTimeZone: 'Atlantis/Harbour' } } })
  t.ok(jobState.jobs.has('a'))
  t.equal(jobState.scheduleOf('a'), undefined)
  t.throws(() => stateOf({ jobs: { a: { ...jobOf(), schedule: 5 } } }), { name: 'TypeError' })
})

t.test('changes are taken once, with their earliest due or retry time', async t => {
  const jobState = stateOf()
  const retry = runOf({ notBeforeMs: 5 })
  const other = runOf({ job: 'b', state: 'running' })
  jobState.setPosition('a', { nextMs: 9 })
  jobState.setRun(retry)
  jobState.setRun(other)
  jobState.setPosition('a', { left: 0 })
  const events = { kind: 'failed', job: jobOf(), message: 'why' } as const
  jobState.emit(events)
  t.strictSame(jobState.take(), {
    changes: [
      { table: 'positions', key: 'a', value: { left: 0 } },
      { table: 'runs', key: `${START}:0:a`, value: retry },
      { table: 'runs', key: `${START}:0:b`, value: other },
    ],
    events: [events],
    soonestMs: 5,
    hasNewWork: true,
  })
  t.strictSame(jobState.take(), NOTHING)
  jobState.setPosition('a', { nextMs: 9 })
  jobState.setRun(other)
  t.match(jobState.take(), { soonestMs: 9, hasNewWork: false })
})

t.test('a job that has not changed is not stored again', async t => {
  const jobState = stateOf()
  const job = jobOf()
  jobState.setJob(job)
  t.strictSame(jobState.take().changes, [{ table: 'jobs', key: 'a', value: job }])
  jobState.setJob(job)
  t.strictSame(changed(jobState), [])
})

t.test("changing a job's parents retains the successes of the remaining ones", async t => {
  const jobState = stateOf()
  const child = jobOf({ parents: ['x', 'y', 'z'] })
  jobState.setJob(child)
  jobState.setEdges(child, [[{ x: 1 }], [{ y: 1 }]])
  t.strictSame(changed(jobState), ['+jobs a', '+edges x a', '+edges y a'])
  jobState.setJob(jobOf({ parents: ['w', 'y'] }))
  t.strictSame(changed(jobState), ['-edges x a', '+jobs a'])
  t.strictSame(jobState.edgesOf(child), [[], [{ y: 1 }], []])
  t.strictSame(
    ['w', 'x', 'y'].map(name => childrenOf(jobState, name)),
    [['a'], [], ['a']],
  )
  jobState.setJob(jobOf({ schedule: HOURLY }))
  t.strictSame(changed(jobState), ['-edges y a', '+jobs a'])
  t.strictSame(childrenOf(jobState, 'y'), [])
})

t.test('a job that gets parents loses its schedule and its position', async t => {
  const jobState = stateOf({ jobs: { a: jobOf() }, positions: { a: { nextMs: 7 } } })
  jobState.setJob(jobOf({ parents: ['x'] }))
  t.strictSame(changed(jobState), ['-positions a', '+jobs a'])
  t.equal(jobState.scheduleOf('a'), undefined)
})

t.test('a removed job leaves no record behind', async t => {
  const jobState = stateOf({
    jobs: { a: jobOf(), b: jobOf({ name: 'b', parents: ['a', 'x'] }) },
    positions: { a: { nextMs: 7 } },
    edges: { 'a b': [{ a: 1 }] },
    runs: { [keyOf(runOf())]: runOf() },
  })
  jobState.removeJob('b')
  t.strictSame(changed(jobState), ['-edges a b', '-jobs b'])
  t.strictSame(jobState.childrenOf('a'), [])
  jobState.removeJob('a')
  t.strictSame(changed(jobState), [`-runs ${START}:0:a`, '-positions a', '-jobs a'])
  t.strictSame(
    [jobState.jobs.size, jobState.open.size, jobState.scheduleOf('a')],
    [0, 0, undefined],
  )
})
