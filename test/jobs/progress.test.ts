// The lifecycle of runs: when they start, what follows their end, and how job changes affect them.

import t from 'tap'
import { removeJob, shownSchedule } from '../../src/jobs/runs/jobs.ts'
import { Desk, HOUR, HOURLY, LATER, MINUTE, runOf, SECOND, START } from './desk.ts'

const counted = (count: number) => `R${count}/2026-01-01T00:00:00Z/PT1H`
const wake = (desk: Desk) => desk.progress.wakeMs(desk.atMs) - START

t.test('a run starts in the millisecond in which it is due', async t => {
  const desk = new Desk().at(-1).post({ schedule: HOURLY })
  t.equal(desk.progress.advanceJob('a', START - 1), 0)
  t.equal(desk.progress.advanceJob('nobody', START), 0)
  t.equal(desk.progress.hasReady(START), false)
  t.equal(desk.progress.advanceJob('a', START), 1)
  t.strictSame(desk.books.runsOf('a'), [runOf()])
  t.strictSame(desk.books.positionOf('a'), { nextMs: START + HOUR })
  t.equal(desk.progress.hasReady(START), true)
})

t.test('a disabled job and an R0 schedule start no runs', async t => {
  const desk = new Desk().post({ schedule: HOURLY, disabled: true })
  desk.post({ name: 'never', schedule: counted(0) })
  desk.at(HOUR).runNow()
  t.equal(desk.books.open.size, 0)
  t.strictSame(desk.books.positionOf('never'), { left: 0 })
  t.strictSame(desk.news(), [])
})

t.test('the scheduler wakes for the next due time or attempt, whichever is first', async t => {
  const desk = new Desk()
  t.equal(wake(desk), Infinity)
  desk.post({ name: 'off', schedule: '1 * * * *', disabled: true })
  t.equal(wake(desk), Infinity)
  desk.post({ schedule: HOURLY }).post({ name: 'b', schedule: '30 * * * *' })
  desk.post({ name: 'c', schedule: LATER }).post({ name: 'd', parents: ['c'] })
  t.equal(wake(desk), 30 * MINUTE)
  desk.end('failure')
  t.equal(wake(desk), MINUTE)
  t.equal(desk.progress.hasReady(START + MINUTE - 1), false)
  t.equal(desk.progress.hasReady(START + MINUTE), true)
  t.equal(wake(desk.at(MINUTE)), 30 * MINUTE)
})

t.test('a due time that waits for an earlier run does not keep the scheduler awake', async t => {
  const desk = new Desk({ catchUp: 'all' }).post({ schedule: HOURLY })
  desk.launch()
  desk.books.take()
  t.equal(wake(desk.at(HOUR)), Infinity)
  t.equal(desk.progress.advanceJob('a', desk.atMs), 0)
  t.strictSame(desk.books.take().changes, [])
  t.strictSame(desk.end('success').states(), ['success', 'queued'])
})

t.test('at most 500 jobs start in one turn, and the next turn follows immediately', async t => {
  const desk = new Desk().at(-1).post({ name: 'later', schedule: LATER })
  for (let i = 0; i < 501; i++) desk.post({ name: `job-${i}`, schedule: counted(1) })
  t.equal(desk.at(0).books.open.size, 500)
  t.equal(wake(desk), 0)
  t.equal(desk.at(0).books.open.size, 501)
  t.ok(wake(desk) > HOUR)
})

t.test('high-priority runs get offers first, then the earliest due', async t => {
  const desk = new Desk().at(HOUR)
  for (const [name, minute, highPriority] of [
    ['c', 30, false],
    ['y', 50, true],
    ['a', 10, false],
    ['x', 40, true],
    ['b', 20, false],
    ['running', 10, true],
  ] as const) {
    desk.post({ name, highPriority, schedule: `R1/2026-01-01T00:${minute}:00Z/P` })
  }
  desk.launch('running')
  const names = desk.progress.ready(desk.atMs).map(({ job }) => job)
  t.strictSame(names, ['x', 'y', 'a', 'b', 'c'])
  t.equal(desk.progress.hasReady(desk.atMs), true)
})

t.test('later due times are merged into the waiting run, which is reported once', async t => {
  const desk = new Desk().post({ schedule: HOURLY })
  const first = desk.launch()
  const second = runOf({ dueMs: START + HOUR, roots: { a: START + HOUR }, state: 'waiting' })
  t.strictSame(desk.at(HOUR).books.runsOf('a'), [first, second])
  t.strictSame(desk.news(), [])
  t.strictSame(desk.at(2 * HOUR).news(), [
    'a merged: The run of 2026-01-01T02:00:00.000Z was merged into the waiting run of 2026-01-01T01:00:00.000Z',
  ])
  t.strictSame(desk.at(3 * HOUR).news(), [])
  t.strictSame(desk.books.runsOf('a'), [first, { ...second, untilMs: START + 3 * HOUR }])
  t.equal(desk.at(5.5 * HOUR).books.runsOf('a')[1]!.untilMs, START + 5.5 * HOUR)
  t.strictSame(desk.end('failure').states(), ['failure', 'waiting', 'queued'])
  t.strictSame(desk.end('success').states(), ['failure', 'queued', 'success'])
})

t.test('skipped runs are in the history, which keeps only the latest', async t => {
  const desk = new Desk({ historyLimit: 2 }).post({ schedule: HOURLY, overlap: 'skip' })
  desk.launch()
  const [, skipped] = desk.at(HOUR).books.runsOf('a')
  const message = skipped!.message!
  t.match(message, /^The run of 2026-01-01T01:00:00.000Z was skipped: .*earlier run was active$/)
  const dueMs = START + HOUR
  t.strictSame(
    skipped,
    runOf({ dueMs, roots: { a: dueMs }, state: 'skipped', endedMs: dueMs, message }),
  )
  t.strictSame(desk.news(), [`a skipped: ${message}`])
  const hours = () => desk.books.runsOf('a').map(({ dueMs }) => (dueMs - START) / HOUR)
  for (const hour of [2, 3, 4]) desk.at(hour * HOUR)
  t.strictSame(hours(), [0, 3, 4])
  desk.end('success')
  t.equal(hours().length, 2)
})

t.test('catchUp: none skips all due times that are older than epsilon', async t => {
  const desk = new Desk().at(2 * HOUR + MINUTE).post({ schedule: HOURLY, catchUp: 'none' })
  const [skipped, due] = desk.books.runsOf('a')
  t.match(skipped, { state: 'skipped', message: /overdue by more than its epsilon$/ })
  t.equal(skipped!.untilMs, START + 2 * HOUR - 1)
  t.strictSame(due, runOf({ dueMs: START + 2 * HOUR, roots: { a: START + 2 * HOUR } }))
})

t.test('runs that are skipped for different reasons are recorded separately', async t => {
  const desk = new Desk().post({ schedule: counted(9), catchUp: 'none', overlap: 'skip' })
  desk.launch()
  const [, late, busy] = desk.at(3 * HOUR).books.runsOf('a')
  t.match(late, { dueMs: START + HOUR, untilMs: START + 2 * HOUR, message: /overdue/ })
  t.match(busy, { dueMs: START + 3 * HOUR, message: /was active/ })
})

t.test('catchUp: all with overlap: skip retains only missed runs', async t => {
  const job = { schedule: HOURLY, catchUp: 'all', overlap: 'skip' }
  const desk = new Desk().post(job)
  desk.launch()
  t.strictSame(desk.at(HOUR).states(), ['running', 'skipped'])
  t.strictSame(desk.at(2.5 * HOUR).states(), ['running', 'skipped'])
  t.strictSame(desk.end('success').states(), ['success', 'skipped', 'queued'])
})

t.test('manual runs wait their turn, each with a unique due time', async t => {
  for (const [overlap, states] of [
    ['skip', ['queued', 'waiting', 'waiting']],
    ['queue', ['queued', 'waiting', 'waiting']],
    ['parallel', ['queued', 'queued', 'queued']],
  ] as const) {
    const desk = new Desk().post({ schedule: LATER, overlap }).runNow().runNow().runNow('a', '-x')
    const runs = states.map((state, i) =>
      runOf({ cause: 'manual', state, dueMs: START + i, roots: { a: START + i } }),
    )
    t.strictSame(desk.books.runsOf('a'), runs.with(2, { ...runs[2]!, arguments: '-x' }), overlap)
    t.strictSame(desk.end('success').states(), ['success', 'queued', states[2]], overlap)
  }
})

t.test('a scheduled run moves by a millisecond if a manual run has its due time', async t => {
  const desk = new Desk().post({ schedule: '0 1 * * *', concurrent: true })
  desk.atMs = START + HOUR
  const [, due] = desk.runNow().at(HOUR).books.runsOf('a')
  t.strictSame(due, runOf({ dueMs: START + HOUR + 1, roots: { a: START + HOUR } }))
})

t.test("a parent's success follows the overlap policy of a busy child", async t => {
  for (const [overlap, states, news] of [
    ['parallel', ['queued', 'queued', 'queued'], []],
    ['queue', ['queued', 'waiting'], ['merged']],
    ['skip', ['queued', 'skipped', 'skipped'], ['skipped', 'skipped']],
  ] as const) {
    const desk = new Desk().post({ schedule: HOURLY }).post({ name: 'b', parents: ['a'], overlap })
    for (const hour of [0, 1, 2]) desk.at(hour * HOUR).end('success')
    t.strictSame(desk.states('b'), states, overlap)
    t.strictSame(desk.books.runsOf('b')[0], runOf({ job: 'b', cause: 'parents' }))
    const kinds = desk.books.take().news.map(({ kind }) => kind)
    t.strictSame(kinds, news)
  }
})

t.test('a disabled child keeps no success of its parents', async t => {
  const child = { name: 'c', parents: ['a', 'b'] }
  const desk = new Desk().post({ schedule: HOURLY }).post({ name: 'b', schedule: HOURLY })
  desk.post({ ...child, disabled: true }).end('success')
  t.strictSame(desk.post(child).end('success', 'b').states('c'), [])
  const [run] = desk.at(HOUR).end('success').books.runsOf('c')
  t.strictSame(run!.roots, { a: START + HOUR, b: START })
  t.strictSame(desk.books.edgesOf(desk.job('c')), [[], []])
})

t.test('a failed side of a diamond can be rerun or marked as successful', async t => {
  for (const mend of [
    (desk: Desk) => desk.runNow('left').end('success', 'left'),
    (desk: Desk) => desk.progress.markSuccess(desk.job('left'), desk.atMs),
  ]) {
    const desk = new Desk().post({ schedule: HOURLY })
    for (const name of ['left', 'right']) desk.post({ name, parents: ['a'], retries: 0 })
    desk.post({ name: 'end', parents: ['left', 'right'] })
    for (const hour of [0, 1, 2]) {
      desk.at(hour * HOUR).end('success')
      desk.end('failure', 'left').end('success', 'right')
    }
    t.strictSame(desk.states('end'), [])
    mend(desk.at(2.5 * HOUR))
    t.strictSame(
      desk.books.runsOf('end').map(({ roots }) => roots),
      [{ a: START + 2 * HOUR }],
    )
    t.match(desk.job('left'), { successCount: 1, errorCount: 3, errorsSinceLastSuccess: 0 })
    t.equal(desk.job('left').lastSuccess, '2026-01-01T02:30:00.000Z')
  }
})

t.test('a child that has never run can be run manually', async t => {
  const desk = new Desk().post({ schedule: LATER }).post({ name: 'b', parents: ['a'] })
  t.strictSame(desk.runNow('b').books.runsOf('b'), [
    runOf({ job: 'b', cause: 'manual', roots: {} }),
  ])
})

t.test('only final failures are reported, and too many in a row disable the job', async t => {
  const desk = new Desk({ disableAfter: 2 }).post({ schedule: HOURLY, retries: 1 })
  desk.post({ name: 'b', parents: ['a'] })
  t.strictSame(desk.end('failure', 'a', 'first').news(), [])
  t.strictSame(desk.end('failure', 'a', 'second').news(), ['a failed: second'])
  t.strictSame(desk.at(HOUR).end('lost').end('lost', 'a', 'gone').news(), [
    'a failed: gone',
    'a disabled: 2 failures in a row',
  ])
  t.match(desk.job(), { disabled: true, errorCount: 2, lastError: '2026-01-01T01:00:00.000Z' })
  t.strictSame(desk.states('b'), [])
})

t.test('a job that is disabled while it runs is not retried', async t => {
  for (const [retries, news] of [
    [1, []],
    [0, ['a failed: ']],
  ] as const) {
    const desk = new Desk().post({ schedule: HOURLY, retries })
    const running = desk.launch()
    desk.runNow().at(MINUTE).post({ schedule: HOURLY, retries, disabled: true })
    t.strictSame(desk.news(), ['a disabled: its definition was changed'])
    const [first, second] = desk.books.runsOf('a')
    t.equal(first, running)
    t.match(second, { state: 'skipped', endedMs: START + MINUTE, message: 'The job was disabled' })
    t.strictSame(desk.end('failure').states(), ['failure', 'skipped'])
    t.strictSame(desk.news(), news)
    t.equal(desk.job().disabled, true)
  }
})

t.test('a job is disabled when its last run has succeeded and none is left', async t => {
  const desk = new Desk().post({ schedule: counted(2) })
  t.equal(desk.end('success').job().disabled, false)
  t.equal(desk.at(HOUR).runNow().end('success').job().disabled, false)
  t.equal(desk.end('killed').job().disabled, false)
  t.strictSame(desk.runNow().end('success').news(), ['a disabled: its schedule has no runs left'])
  t.equal(desk.job().disabled, true)

  const off = new Desk().post({ schedule: counted(1) })
  off.launch()
  off.post({ schedule: counted(1), disabled: true }).news()
  t.strictSame(off.end('success').news(), [], 'it is reported only once')
})

t.test('the end of a run whose job is gone changes nothing', async t => {
  const desk = new Desk()
  desk.progress.end(runOf({ state: 'running' }), 'success', '', START)
  t.strictSame(desk.books.take().changes, [])
})

t.test('an async job fails if it does not report within maxCompletionTime', async t => {
  const desk = new Desk().post({ async: true, maxCompletionTime: 90, retries: 0 })
  desk.post({ name: 'busy', maxCompletionTime: 1 }).post({ name: 'patient', async: true })
  desk.at(10 * SECOND).launch('a', { isUnreported: true })
  desk.launch('busy')
  desk.launch('patient', { isUnreported: true })
  t.equal(wake(desk), 100 * SECOND)
  t.strictSame(desk.at(100 * SECOND - 1).news(), [])
  t.strictSame(desk.at(100 * SECOND).news(), [
    'a failed: The job did not report its result within its maxCompletionTime',
  ])
  t.equal(desk.books.open.size, 2)
})

t.test('a lost task that reappears resumes, and its retry is cancelled', async t => {
  const desk = new Desk().post({ schedule: HOURLY, concurrent: true })
  desk.end('failure')
  const running = desk.launch()
  desk.end('lost', 'a', 'out of reach').at(HOUR)
  const other = runOf({ dueMs: START + HOUR, attempt: 5, state: 'running' })
  desk.books.setRun(other)
  const [failed, lost] = desk.books.runsOf('a')
  t.equal(desk.progress.revive(lost!, true), true)
  t.strictSame(desk.states(), ['failure', 'running', 'queued', 'running'])
  t.strictSame(desk.books.runsOf('a').slice(0, 2), [failed, running])
})

t.test('a task that reappears does not resume if it was not lost, or was replaced', async t => {
  const cases: Record<string, (desk: Desk) => unknown> = {
    'it has failed': desk => desk.end('failure'),
    'its kill was requested': desk => {
      desk.launch('a', { isUnwanted: true })
      desk.end('lost')
    },
    'the next attempt runs': desk => desk.end('lost').launch(),
    'the next attempt is over': desk => desk.end('lost').end('failure'),
  }
  for (const [why, prepare] of Object.entries(cases)) {
    const desk = new Desk().post()
    prepare(desk)
    desk.books.take()
    t.equal(desk.progress.revive(desk.books.runsOf('a')[0]!, true), false, why)
    t.strictSame(desk.books.take().changes, [], why)
  }
})

t.test('a schedule restarts only if its text or time zone changes', async t => {
  const shownAfter = (json: object) => {
    const desk = new Desk().post({ schedule: counted(5) }).end('success')
    desk.at(30 * MINUTE).post({ catchUp: 'none', ...json })
    return [desk.job().schedule, shownSchedule(desk.books, desk.job()), desk.states().length]
  }
  const shown = 'R4/2026-01-01T01:00:00.000Z/PT1H'
  t.strictSame(shownAfter({ schedule: counted(5) }), [counted(5), shown, 1])
  t.strictSame(shownAfter({ schedule: shown }), [counted(5), shown, 1])
  t.strictSame(shownAfter({ schedule: counted(3) }), [counted(3), shown.replace('R4', 'R2'), 1])
  t.strictSame(shownAfter({ schedule: counted(5), scheduleTimeZone: 'America/Lima' }), [
    counted(5),
    'R5/2026-01-01T00:00:00.000-05:00/PT1H',
    1,
  ])
})

t.test('only re-enabling a job skips its past due times', async t => {
  const positionAfter = (before: boolean, after: boolean, ms: number) => {
    const job = { schedule: counted(5), catchUp: 'all' }
    const desk = new Desk().at(-HOUR).post({ ...job, disabled: before })
    desk.atMs = START + ms
    desk.post({ ...job, disabled: after })
    return desk.books.positionOf('a')
  }
  t.strictSame(positionAfter(true, false, -1), { nextMs: START, left: 5 })
  t.strictSame(positionAfter(true, false, 0), { nextMs: START + HOUR, left: 5 })
  t.strictSame(positionAfter(true, false, 2.5 * HOUR), { nextMs: START + 3 * HOUR, left: 5 })
  t.strictSame(positionAfter(true, true, 2.5 * HOUR), { nextMs: START, left: 5 })
  t.strictSame(positionAfter(false, false, 2.5 * HOUR), { nextMs: START + HOUR, left: 4 })

  const done = new Desk().post({ schedule: counted(1) }).end('success')
  done.at(2 * HOUR).post({ schedule: counted(1) })
  t.strictSame(done.books.positionOf('a'), { left: 0 })
  const other = new Desk().post({ schedule: LATER, disabled: true }).post({ schedule: HOURLY })
  t.strictSame(other.states(), [], 'a changed schedule waits for its next due time')
})

t.test('queued runs wait behind the running or the first one', async t => {
  const job = { schedule: LATER, overlap: 'parallel' }
  const desk = new Desk().post(job).runNow().runNow().runNow()
  t.strictSame(desk.post(job).states(), ['queued', 'queued', 'queued'])
  t.strictSame(desk.post({ schedule: LATER }).states(), ['queued', 'waiting', 'waiting'])
  t.strictSame(desk.end('failure').states(), ['failure', 'waiting', 'waiting', 'queued'])
  const busy = new Desk().post(job).runNow().runNow().runNow()
  busy.launch()
  busy.launch()
  t.strictSame(busy.post({ schedule: LATER }).states(), ['running', 'running', 'waiting'])
  t.strictSame(busy.end('success').states(), ['success', 'running', 'waiting'])
})

t.test('parents must exist, and must not form a cycle', async t => {
  const desk = new Desk().post().post({ name: 'b', parents: ['a'] })
  desk.post({ name: 'c', parents: ['a', 'b'] }).post({ name: 'd', parents: ['c', 'b'] })
  t.throws(() => desk.post({ name: 'e', parents: ['x', 'a', 'y'] }), /do not exist: x, y$/)
  t.throws(() => desk.post({ name: 'e', parents: ['e'] }), /'e' would be its own ancestor/)
  t.throws(() => desk.post({ parents: ['d'] }), /'a' would be its own ancestor/)
})

t.test('the children of a deleted job inherit its parents or its schedule', async t => {
  const desk = new Desk().post({ schedule: counted(3), scheduleTimeZone: 'Europe/London' })
  desk.post({ name: 'x', schedule: LATER }).post({ name: 'b', parents: ['a'] })
  desk.post({ name: 'c', parents: ['b', 'a', 'x'] })
  t.strictSame(removeJob(desk.books, 'b', START), [])
  t.strictSame(desk.job('c').parents, ['a', 'x'])
  desk.post({ name: 'b', parents: ['a'] }).news()
  const running = desk.launch()
  t.strictSame(removeJob(desk.runNow().books, 'a', START), [running])
  t.strictSame(desk.news(), ['a deleted: it was deleted'])
  t.strictSame(desk.job('c').parents, ['x'])
  t.strictSame(desk.books.positionOf('c'), {})
  t.match(desk.job('b'), { schedule: counted(3), scheduleTimeZone: 'Europe/London' })
  t.notOk('parents' in desk.job('b'))
  t.strictSame(desk.books.positionOf('b'), { nextMs: START + HOUR, left: 2 })
})
