// `JobState`: the changes that it passes to the store, and what a new leader loads.

import t from 'tap'
import { Books } from '../../src/jobs/runs/books.ts'
import { type End, outcomeOf } from '../../src/jobs/runs/outcome.ts'
import { startOf, withSuccess } from '../../src/jobs/runs/parents.ts'
import { keyOf, type Run, runOfTask } from '../../src/jobs/runs/run.ts'
import { HOUR, HOURLY, jobOf, MINUTE, runOf, START } from './desk.ts'

const NOTHING = { changes: [], news: [], soonestMs: Infinity, hasNewWork: false }

const booksOf = (tables: Record<string, Record<string, unknown>> = {}) =>
  new Books(
    new Map(Object.entries(tables).map(([name, it]) => [name, new Map(Object.entries(it))])),
  )

/** Changes since the last call. A minus marks a removed record. */
const changed = (books: Books) =>
  books.take().changes.map(it => `${'value' in it ? '+' : '-'}${it.table} ${it.key}`)

const childrenOf = (books: Books, name: string) => books.childrenOf(name).map(job => job.name)

t.test('an empty state has no jobs, runs or changes', async t => {
  const books = booksOf()
  t.strictSame([books.runsOf('a'), books.childrenOf('a'), books.edgesOf(jobOf())], [[], [], []])
  t.strictSame(books.positionOf('a'), {})
  t.equal(books.run('a', keyOf(runOf())), undefined)
  t.strictSame(books.take(), NOTHING)
  books.removeRun(runOf())
  books.removeJob('a')
  t.strictSame(changed(books), [`-runs ${START}:0:a`, '-jobs a'])
})

t.test('a new leader loads all records, with runs sorted by due time', async t => {
  const runs = [
    runOf({ state: 'failure' }),
    runOf({ attempt: 1, state: 'failure' }),
    runOf({ attempt: 2, state: 'running' }),
    runOf({ dueMs: START + HOUR, state: 'waiting' }),
  ]
  const child = jobOf({ name: 'c', parents: ['a', 'b'] })
  const books = booksOf({
    jobs: { a: jobOf({ schedule: HOURLY }), c: child },
    positions: { a: { nextMs: 7 } },
    edges: { 'b c': [{ b: 1 }] },
    runs: Object.fromEntries([1, 3, 2, 0].map(i => [keyOf(runs[i]!), runs[i]])),
  })
  t.strictSame(books.runsOf('a'), runs)
  t.strictSame([...books.open.values()], runs.slice(2))
  t.strictSame(books.positionOf('a'), { nextMs: 7 })
  t.strictSame(books.edgesOf(child), [[], [{ b: 1 }]])
  t.strictSame(books.childrenOf('a'), [child])
  t.equal(books.scheduleOf('a')?.kind, 'repeating')
  t.strictSame(books.take(), NOTHING)
})

t.test('a stored job with an unknown time zone is retained, without a schedule', async t => {
  const books = booksOf({ jobs: { a: { ...jobOf(), scheduleTimeZone: 'Atlantis/Harbour' } } })
  t.ok(books.jobs.has('a'))
  t.equal(books.scheduleOf('a'), undefined)
  t.throws(() => booksOf({ jobs: { a: { ...jobOf(), schedule: 5 } } }), { name: 'TypeError' })
})

t.test('changes are taken once, with their earliest due or retry time', async t => {
  const books = booksOf()
  const retry = runOf({ notBeforeMs: 5 })
  const other = runOf({ job: 'b', state: 'running' })
  books.setPosition('a', { nextMs: 9 })
  books.setRun(retry)
  books.setRun(other)
  books.setPosition('a', { left: 0 })
  const news = { kind: 'failed', job: jobOf(), message: 'why' } as const
  books.tell(news)
  t.strictSame(books.take(), {
    changes: [
      { table: 'positions', key: 'a', value: { left: 0 } },
      { table: 'runs', key: `${START}:0:a`, value: retry },
      { table: 'runs', key: `${START}:0:b`, value: other },
    ],
    news: [news],
    soonestMs: 5,
    hasNewWork: true,
  })
  t.strictSame(books.take(), NOTHING)
  books.setPosition('a', { nextMs: 9 })
  books.setRun(other)
  t.match(books.take(), { soonestMs: 9, hasNewWork: false })
})

t.test('a job that has not changed is not stored again', async t => {
  const books = booksOf()
  const job = jobOf()
  books.setJob(job)
  t.strictSame(books.take().changes, [{ table: 'jobs', key: 'a', value: job }])
  books.setJob(job)
  t.strictSame(changed(books), [])
})

t.test("changing a job's parents retains the successes of the remaining ones", async t => {
  const books = booksOf()
  const child = jobOf({ parents: ['x', 'y', 'z'] })
  books.setJob(child)
  books.setEdges(child, [[{ x: 1 }], [{ y: 1 }]])
  t.strictSame(changed(books), ['+jobs a', '+edges x a', '+edges y a'])
  books.setJob(jobOf({ parents: ['w', 'y'] }))
  t.strictSame(changed(books), ['-edges x a', '+jobs a'])
  t.strictSame(books.edgesOf(child), [[], [{ y: 1 }], []])
  t.strictSame(
    ['w', 'x', 'y'].map(name => childrenOf(books, name)),
    [['a'], [], ['a']],
  )
  books.setJob(jobOf({ schedule: HOURLY }))
  t.strictSame(changed(books), ['-edges y a', '+jobs a'])
  t.strictSame(childrenOf(books, 'y'), [])
})

t.test('a job that gets parents loses its schedule and its position', async t => {
  const books = booksOf({ jobs: { a: jobOf() }, positions: { a: { nextMs: 7 } } })
  books.setJob(jobOf({ parents: ['x'] }))
  t.strictSame(changed(books), ['-positions a', '+jobs a'])
  t.equal(books.scheduleOf('a'), undefined)
})

t.test('a removed job leaves no record behind', async t => {
  const books = booksOf({
    jobs: { a: jobOf(), b: jobOf({ name: 'b', parents: ['a', 'x'] }) },
    positions: { a: { nextMs: 7 } },
    edges: { 'a b': [{ a: 1 }] },
    runs: { [keyOf(runOf())]: runOf() },
  })
  books.removeJob('b')
  t.strictSame(changed(books), ['-edges a b', '-jobs b'])
  t.strictSame(books.childrenOf('a'), [])
  books.removeJob('a')
  t.strictSame(changed(books), [`-runs ${START}:0:a`, '-positions a', '-jobs a'])
  t.strictSame([books.jobs.size, books.open.size, books.scheduleOf('a')], [0, 0, undefined])
})

t.test('each kind of end updates the run and the job, and decides about a retry', async t => {
  const job = jobOf({ retries: 2 })
  const run = runOf({ state: 'running', attempt: 3, failures: 1, drops: 2 })
  const after = (end: End, more: Partial<Run> = {}, message = '') =>
    outcomeOf(
      job,
      { ...run, ...more },
      { end, message, nowMs: START },
      { retryMs: MINUTE, disableAfter: 0 },
    )
  const quiet = { job, triggers: false, isFinalFailure: false }
  const ended = { ...run, endedMs: START }
  const lost = { ...ended, state: 'failure', isLost: true }
  const retry = runOf({ attempt: 4, failures: 2, notBeforeMs: START + MINUTE })
  const at = '2026-01-01T00:00:00.000Z'
  t.strictSame(after('success', { isUnreported: true }), {
    run: { ...ended, state: 'success' },
    triggers: true,
    isFinalFailure: false,
    job: { ...job, successCount: 1, lastSuccess: at },
  })
  t.strictSame(after('killed', {}, 'why'), {
    ...quiet,
    run: { ...ended, state: 'killed', message: 'why' },
  })
  t.strictSame(after('failure'), { ...quiet, run: { ...ended, state: 'failure' }, retry })
  t.strictSame(after('lost'), { ...quiet, run: lost, retry })
  t.strictSame(after('dropped'), {
    ...quiet,
    run: lost,
    retry: { ...retry, failures: 1, drops: 3, notBeforeMs: START + 4_000 },
  })
  const more = { arguments: '-x', untilMs: START + HOUR }
  t.strictSame(after('failure', more).retry, { ...retry, ...more })
  t.strictSame(after('failure', { failures: 2 }), {
    run: { ...ended, state: 'failure', failures: 2 },
    job: { ...job, errorCount: 1, errorsSinceLastSuccess: 1, lastError: at },
    triggers: false,
    isFinalFailure: true,
  })
})

t.test('a child keeps the latest hundred successes of a parent', async t => {
  const edge = Array.from({ length: 100 }, (_, x) => ({ x }))
  t.strictSame(withSuccess(edge, { x: 100 }), [...edge.slice(1), { x: 100 }])
})

t.test('a child starts only when its parents agree about each common root', async t => {
  t.equal(startOf([[], [{ x: 1 }]], 0), undefined)
  t.equal(startOf([], 0), undefined)
  t.equal(startOf([[{ x: 1, y: 1 }], [{ x: 1, y: 2 }]], 0), undefined)
  t.equal(startOf([[{ x: 1 }], [{ y: 1 }], [{ y: 2 }]], 0), undefined)
  t.strictSame(startOf([[{ x: 1 }, { x: 2 }, { x: 3 }], [{ y: 1 }]], 0), {
    roots: { x: 3, y: 1 },
    edges: [[], []],
  })
})

t.test("only a task id in Chronos' format identifies a run", async t => {
  t.strictSame(runOfTask('ct:12:34:a_b:x:y'), { key: '12:34:a_b', job: 'a_b' })
  for (const id of ['xct:1:0:a:', 'ct:1:0:a', 'ct:1:x:a:', 'ct:1:0::'])
    t.equal(runOfTask(id), undefined, id)
})
