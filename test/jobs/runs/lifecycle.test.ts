// The lifecycle of runs: when they start, what follows their end, and how job changes affect them.

import t from 'tap'
import { removeJob, shownSchedule } from '../../../src/jobs/runs/jobs.ts'
import { JobFixture, HOUR, HOURLY, LATER, MINUTE, runOf, SECOND, START } from '../fixture.ts'

const counted = (count: number) => `R${count}/2026-01-01T00:00:00Z/PT1H`
const wake = (fixture: JobFixture) => fixture.lifecycle.wakeMs(fixture.atMs) - START

t.test('a run starts in the millisecond in which it is due', async t => {
  const fixture = new JobFixture().at(-1).post({ schedule: HOURLY })
  t.equal(fixture.lifecycle.advanceJob('a', START - 1), 0)
  t.equal(fixture.lifecycle.advanceJob('nobody', START), 0)
  t.equal(fixture.lifecycle.hasReady(START), false)
  t.equal(fixture.lifecycle.advanceJob('a', START), 1)
  t.strictSame(fixture.jobState.runsOf('a'), [runOf()])
  t.strictSame(fixture.jobState.positionOf('a'), { nextMs: START + HOUR })
  t.equal(fixture.lifecycle.hasReady(START), true)
})

t.test('a disabled job and an R0 schedule start no runs', async t => {
  const fixture = new JobFixture().post({ schedule: HOURLY, disabled: true })
  fixture.post({ name: 'never', schedule: counted(0) })
  fixture.at(HOUR).runNow()
  t.equal(fixture.jobState.open.size, 0)
  t.strictSame(fixture.jobState.positionOf('never'), { left: 0 })
  t.strictSame(fixture.events(), [])
})

t.test('the scheduler wakes for the next due time or attempt, whichever is first', async t => {
  const fixture = new JobFixture()
  t.equal(wake(fixture), Infinity)
  fixture.post({ name: 'off', schedule: '1 * * * *', disabled: true })
  t.equal(wake(fixture), Infinity)
  fixture.post({ schedule: HOURLY }).post({ name: 'b', schedule: '30 * * * *' })
  fixture.post({ name: 'c', schedule: LATER }).post({ name: 'd', parents: ['c'] })
  t.equal(wake(fixture), 30 * MINUTE)
  fixture.end('failure')
  t.equal(wake(fixture), MINUTE)
  t.equal(fixture.lifecycle.hasReady(START + MINUTE - 1), false)
  t.equal(fixture.lifecycle.hasReady(START + MINUTE), true)
  t.equal(wake(fixture.at(MINUTE)), 30 * MINUTE)
})

t.test('a due time that waits for an earlier run does not keep the scheduler awake', async t => {
  const fixture = new JobFixture({ catchUp: 'all' }).post({ schedule: HOURLY })
  fixture.launch()
  fixture.jobState.take()
  t.equal(wake(fixture.at(HOUR)), Infinity)
  t.equal(fixture.lifecycle.advanceJob('a', fixture.atMs), 0)
  t.strictSame(fixture.jobState.take().changes, [])
  t.strictSame(fixture.end('success').states(), ['success', 'queued'])
})

t.test('at most 500 jobs start in one turn, and the next turn follows immediately', async t => {
  const fixture = new JobFixture().at(-1).post({ name: 'later', schedule: LATER })
  for (let i = 0; i < 501; i++) fixture.post({ name: `job-${i}`, schedule: counted(1) })
  t.equal(fixture.at(0).jobState.open.size, 500)
  t.equal(wake(fixture), 0)
  t.equal(fixture.at(0).jobState.open.size, 501)
  t.ok(wake(fixture) > HOUR)
})

t.test('high-priority runs get offers first, then the earliest due', async t => {
  const fixture = new JobFixture().at(HOUR)
  for (const [name, minute, highPriority] of [
    ['c', 30, false],
    ['y', 50, true],
    ['a', 10, false],
    ['x', 40, true],
    ['b', 20, false],
    ['running', 10, true],
  ] as const) {
    fixture.post({ name, highPriority, schedule: `R1/2026-01-01T00:${minute}:00Z/P` })
  }
  fixture.launch('running')
  const names = fixture.lifecycle.ready(fixture.atMs).map(({ job }) => job)
  t.strictSame(names, ['x', 'y', 'a', 'b', 'c'])
  t.equal(fixture.lifecycle.hasReady(fixture.atMs), true)
})

t.test('later due times are merged into the waiting run, which is reported once', async t => {
  const fixture = new JobFixture().post({ schedule: HOURLY })
  const first = fixture.launch()
  const second = runOf({ dueMs: START + HOUR, roots: { a: START + HOUR }, state: 'waiting' })
  t.strictSame(fixture.at(HOUR).jobState.runsOf('a'), [first, second])
  t.strictSame(fixture.events(), [])
  t.strictSame(fixture.at(2 * HOUR).events(), [
    'a merged: The run of 2026-01-01T02:00:00.000Z was merged into the waiting run of 2026-01-01T01:00:00.000Z',
  ])
  t.strictSame(fixture.at(3 * HOUR).events(), [])
  t.strictSame(fixture.jobState.runsOf('a'), [first, { ...second, untilMs: START + 3 * HOUR }])
  t.equal(fixture.at(5.5 * HOUR).jobState.runsOf('a')[1]!.untilMs, START + 5.5 * HOUR)
  t.strictSame(fixture.end('failure').states(), ['failure', 'waiting', 'queued'])
  t.strictSame(fixture.end('success').states(), ['failure', 'queued', 'success'])
})

t.test('skipped runs are in the history, which keeps only the latest', async t => {
  const fixture = new JobFixture({ historyLimit: 2 }).post({ schedule: HOURLY, overlap: 'skip' })
  fixture.launch()
  const [, skipped] = fixture.at(HOUR).jobState.runsOf('a')
  const message = skipped!.message!
  t.match(message, /^The run of 2026-01-01T01:00:00.000Z was skipped: .*earlier run was active$/)
  const dueMs = START + HOUR
  t.strictSame(
    skipped,
    runOf({ dueMs, roots: { a: dueMs }, state: 'skipped', endedMs: dueMs, message }),
  )
  t.strictSame(fixture.events(), [`a skipped: ${message}`])
  const hours = () => fixture.jobState.runsOf('a').map(({ dueMs }) => (dueMs - START) / HOUR)
  for (const hour of [2, 3, 4]) fixture.at(hour * HOUR)
  t.strictSame(hours(), [0, 3, 4])
  fixture.end('success')
  t.equal(hours().length, 2)
})

t.test('catchUp: none skips all due times that are older than epsilon', async t => {
  const fixture = new JobFixture().at(2 * HOUR + MINUTE).post({ schedule: HOURLY, catchUp: 'none' })
  const [skipped, due] = fixture.jobState.runsOf('a')
  t.match(skipped, { state: 'skipped', message: /overdue by more than its epsilon$/ })
  t.equal(skipped!.untilMs, START + 2 * HOUR - 1)
  t.strictSame(due, runOf({ dueMs: START + 2 * HOUR, roots: { a: START + 2 * HOUR } }))
})

t.test('runs that are skipped for different reasons are recorded separately', async t => {
  const fixture = new JobFixture().post({ schedule: counted(9), catchUp: 'none', overlap: 'skip' })
  fixture.launch()
  const [, late, busy] = fixture.at(3 * HOUR).jobState.runsOf('a')
  t.match(late, { dueMs: START + HOUR, untilMs: START + 2 * HOUR, message: /overdue/ })
  t.match(busy, { dueMs: START + 3 * HOUR, message: /was active/ })
})

t.test('catchUp: all with overlap: skip retains only missed runs', async t => {
  const job = { schedule: HOURLY, catchUp: 'all', overlap: 'skip' }
  const fixture = new JobFixture().post(job)
  fixture.launch()
  t.strictSame(fixture.at(HOUR).states(), ['running', 'skipped'])
  t.strictSame(fixture.at(2.5 * HOUR).states(), ['running', 'skipped'])
  t.strictSame(fixture.end('success').states(), ['success', 'skipped', 'queued'])
})

t.test('manual runs wait their turn, each with a unique due time', async t => {
  for (const [overlap, states] of [
    ['skip', ['queued', 'waiting', 'waiting']],
    ['queue', ['queued', 'waiting', 'waiting']],
    ['parallel', ['queued', 'queued', 'queued']],
  ] as const) {
    const fixture = new JobFixture()
      .post({ schedule: LATER, overlap })
      .runNow()
      .runNow()
      .runNow('a', '-x')
    const runs = states.map((state, i) =>
      runOf({ cause: 'manual', state, dueMs: START + i, roots: { a: START + i } }),
    )
    t.strictSame(
      fixture.jobState.runsOf('a'),
      runs.with(2, { ...runs[2]!, arguments: '-x' }),
      overlap,
    )
    t.strictSame(fixture.end('success').states(), ['success', 'queued', states[2]], overlap)
  }
})

t.test('a scheduled run moves by a millisecond if a manual run has its due time', async t => {
  const fixture = new JobFixture().post({ schedule: '0 1 * * *', concurrent: true })
  fixture.atMs = START + HOUR
  const [, due] = fixture.runNow().at(HOUR).jobState.runsOf('a')
  t.strictSame(due, runOf({ dueMs: START + HOUR + 1, roots: { a: START + HOUR } }))
})

t.test("a parent's success follows the overlap policy of a busy child", async t => {
  for (const [overlap, states, events] of [
    ['parallel', ['queued', 'queued', 'queued'], []],
    ['queue', ['queued', 'waiting'], ['merged']],
    ['skip', ['queued', 'skipped', 'skipped'], ['skipped', 'skipped']],
  ] as const) {
    const fixture = new JobFixture()
      .post({ schedule: HOURLY })
      .post({ name: 'b', parents: ['a'], overlap })
    for (const hour of [0, 1, 2]) fixture.at(hour * HOUR).end('success')
    t.strictSame(fixture.states('b'), states, overlap)
    t.strictSame(fixture.jobState.runsOf('b')[0], runOf({ job: 'b', cause: 'parents' }))
    const kinds = fixture.jobState.take().events.map(({ kind }) => kind)
    t.strictSame(kinds, events)
  }
})

t.test('a disabled child keeps no success of its parents', async t => {
  const child = { name: 'c', parents: ['a', 'b'] }
  const fixture = new JobFixture().post({ schedule: HOURLY }).post({ name: 'b', schedule: HOURLY })
  fixture.post({ ...child, disabled: true }).end('success')
  t.strictSame(fixture.post(child).end('success', 'b').states('c'), [])
  const [run] = fixture.at(HOUR).end('success').jobState.runsOf('c')
  t.strictSame(run!.roots, { a: START + HOUR, b: START })
  t.strictSame(fixture.jobState.edgesOf(fixture.job('c')), [[], []])
})

t.test('a failed side of a diamond can be rerun or marked as successful', async t => {
  for (const mend of [
    (fixture: JobFixture) => fixture.runNow('left').end('success', 'left'),
    (fixture: JobFixture) => fixture.lifecycle.markSuccess(fixture.job('left'), fixture.atMs),
  ]) {
    const fixture = new JobFixture().post({ schedule: HOURLY })
    for (const name of ['left', 'right']) fixture.post({ name, parents: ['a'], retries: 0 })
    fixture.post({ name: 'end', parents: ['left', 'right'] })
    for (const hour of [0, 1, 2]) {
      fixture.at(hour * HOUR).end('success')
      fixture.end('failure', 'left').end('success', 'right')
    }
    t.strictSame(fixture.states('end'), [])
    mend(fixture.at(2.5 * HOUR))
    t.strictSame(
      fixture.jobState.runsOf('end').map(({ roots }) => roots),
      [{ a: START + 2 * HOUR }],
    )
    t.match(fixture.job('left'), { successCount: 1, errorCount: 3, errorsSinceLastSuccess: 0 })
    t.equal(fixture.job('left').lastSuccess, '2026-01-01T02:30:00.000Z')
  }
})

t.test('a child that has never run can be run manually', async t => {
  const fixture = new JobFixture().post({ schedule: LATER }).post({ name: 'b', parents: ['a'] })
  t.strictSame(fixture.runNow('b').jobState.runsOf('b'), [
    runOf({ job: 'b', cause: 'manual', roots: {} }),
  ])
})

t.test('only final failures are reported, and too many in a row disable the job', async t => {
  const fixture = new JobFixture({ disableAfter: 2 }).post({ schedule: HOURLY, retries: 1 })
  fixture.post({ name: 'b', parents: ['a'] })
  t.strictSame(fixture.end('failure', 'a', 'first').events(), [])
  t.strictSame(fixture.end('failure', 'a', 'second').events(), ['a failed: second'])
  t.strictSame(fixture.at(HOUR).end('lost').end('lost', 'a', 'gone').events(), [
    'a failed: gone',
    'a disabled: 2 failures in a row',
  ])
  t.match(fixture.job(), { disabled: true, errorCount: 2, lastError: '2026-01-01T01:00:00.000Z' })
  t.strictSame(fixture.states('b'), [])
})

t.test('a job that is disabled while it runs is not retried', async t => {
  for (const [retries, events] of [
    [1, []],
    [0, ['a failed: ']],
  ] as const) {
    const fixture = new JobFixture().post({ schedule: HOURLY, retries })
    const running = fixture.launch()
    fixture.runNow().at(MINUTE).post({ schedule: HOURLY, retries, disabled: true })
    t.strictSame(fixture.events(), ['a disabled: its definition was changed'])
    const [first, second] = fixture.jobState.runsOf('a')
    t.equal(first, running)
    t.match(second, { state: 'skipped', endedMs: START + MINUTE, message: 'The job was disabled' })
    t.strictSame(fixture.end('failure').states(), ['failure', 'skipped'])
    t.strictSame(fixture.events(), events)
    t.equal(fixture.job().disabled, true)
  }
})

t.test('a job is disabled when its last run has succeeded and none is left', async t => {
  const fixture = new JobFixture().post({ schedule: counted(2) })
  t.equal(fixture.end('success').job().disabled, false)
  t.equal(fixture.at(HOUR).runNow().end('success').job().disabled, false)
  t.equal(fixture.end('killed').job().disabled, false)
  t.strictSame(fixture.runNow().end('success').events(), [
    'a disabled: its schedule has no runs left',
  ])
  t.equal(fixture.job().disabled, true)

  const off = new JobFixture().post({ schedule: counted(1) })
  off.launch()
  off.post({ schedule: counted(1), disabled: true }).events()
  t.strictSame(off.end('success').events(), [], 'it is reported only once')
})

t.test('the end of a run whose job is gone changes nothing', async t => {
  const fixture = new JobFixture()
  fixture.lifecycle.end(runOf({ state: 'running' }), 'success', '', START)
  t.strictSame(fixture.jobState.take().changes, [])
})

t.test('an async job fails if it does not report within maxCompletionTime', async t => {
  const fixture = new JobFixture().post({ async: true, maxCompletionTime: 90, retries: 0 })
  fixture.post({ name: 'busy', maxCompletionTime: 1 }).post({ name: 'patient', async: true })
  fixture.at(10 * SECOND).launch('a', { isUnreported: true })
  fixture.launch('busy')
  fixture.launch('patient', { isUnreported: true })
  t.equal(wake(fixture), 100 * SECOND)
  t.strictSame(fixture.at(100 * SECOND - 1).events(), [])
  t.strictSame(fixture.at(100 * SECOND).events(), [
    'a failed: The job did not report its result within its maxCompletionTime',
  ])
  t.equal(fixture.jobState.open.size, 2)
})

t.test('a lost task that reappears resumes, and its retry is cancelled', async t => {
  const fixture = new JobFixture().post({ schedule: HOURLY, concurrent: true })
  fixture.end('failure')
  const running = fixture.launch()
  fixture.end('lost', 'a', 'out of reach').at(HOUR)
  const other = runOf({ dueMs: START + HOUR, attempt: 5, state: 'running' })
  fixture.jobState.setRun(other)
  const [failed, lost] = fixture.jobState.runsOf('a')
  t.equal(fixture.lifecycle.resumeLost(lost!, true), true)
  t.strictSame(fixture.states(), ['failure', 'running', 'queued', 'running'])
  t.strictSame(fixture.jobState.runsOf('a').slice(0, 2), [failed, running])
})

t.test('a task that reappears does not resume if it was not lost, or was replaced', async t => {
  const cases: Record<string, (fixture: JobFixture) => unknown> = {
    'it has failed': fixture => fixture.end('failure'),
    'its kill was requested': fixture => {
      fixture.launch('a', { isUnwanted: true })
      fixture.end('lost')
    },
    'the next attempt runs': fixture => fixture.end('lost').launch(),
    'the next attempt is over': fixture => fixture.end('lost').end('failure'),
  }
  for (const [why, prepare] of Object.entries(cases)) {
    const fixture = new JobFixture().post()
    prepare(fixture)
    fixture.jobState.take()
    t.equal(fixture.lifecycle.resumeLost(fixture.jobState.runsOf('a')[0]!, true), false, why)
    t.strictSame(fixture.jobState.take().changes, [], why)
  }
})

t.test('a schedule restarts only if its text or time zone changes', async t => {
  const shownAfter = (json: object) => {
    const fixture = new JobFixture().post({ schedule: counted(5) }).end('success')
    fixture.at(30 * MINUTE).post({ catchUp: 'none', ...json })
    return [
      fixture.job().schedule,
      shownSchedule(fixture.jobState, fixture.job()),
      fixture.states().length,
    ]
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
    const fixture = new JobFixture().at(-HOUR).post({ ...job, disabled: before })
    fixture.atMs = START + ms
    fixture.post({ ...job, disabled: after })
    return fixture.jobState.positionOf('a')
  }
  t.strictSame(positionAfter(true, false, -1), { nextMs: START, left: 5 })
  t.strictSame(positionAfter(true, false, 0), { nextMs: START + HOUR, left: 5 })
  t.strictSame(positionAfter(true, false, 2.5 * HOUR), { nextMs: START + 3 * HOUR, left: 5 })
  t.strictSame(positionAfter(true, true, 2.5 * HOUR), { nextMs: START, left: 5 })
  t.strictSame(positionAfter(false, false, 2.5 * HOUR), { nextMs: START + HOUR, left: 4 })

  const done = new JobFixture().post({ schedule: counted(1) }).end('success')
  done.at(2 * HOUR).post({ schedule: counted(1) })
  t.strictSame(done.jobState.positionOf('a'), { left: 0 })
  const other = new JobFixture()
    .post({ schedule: LATER, disabled: true })
    .post({ schedule: HOURLY })
  t.strictSame(other.states(), [], 'a changed schedule waits for its next due time')
})

t.test('queued runs wait behind the running or the first one', async t => {
  const job = { schedule: LATER, overlap: 'parallel' }
  const fixture = new JobFixture().post(job).runNow().runNow().runNow()
  t.strictSame(fixture.post(job).states(), ['queued', 'queued', 'queued'])
  t.strictSame(fixture.post({ schedule: LATER }).states(), ['queued', 'waiting', 'waiting'])
  t.strictSame(fixture.end('failure').states(), ['failure', 'waiting', 'waiting', 'queued'])
  const busy = new JobFixture().post(job).runNow().runNow().runNow()
  busy.launch()
  busy.launch()
  t.strictSame(busy.post({ schedule: LATER }).states(), ['running', 'running', 'waiting'])
  t.strictSame(busy.end('success').states(), ['success', 'running', 'waiting'])
})

t.test('parents must exist, and must not form a cycle', async t => {
  const fixture = new JobFixture().post().post({ name: 'b', parents: ['a'] })
  fixture.post({ name: 'c', parents: ['a', 'b'] }).post({ name: 'd', parents: ['c', 'b'] })
  t.throws(() => fixture.post({ name: 'e', parents: ['x', 'a', 'y'] }), /do not exist: x, y$/)
  t.throws(() => fixture.post({ name: 'e', parents: ['e'] }), /'e' would be its own ancestor/)
  t.throws(() => fixture.post({ parents: ['d'] }), /'a' would be its own ancestor/)
})

t.test('the children of a deleted job inherit its parents or its schedule', async t => {
  const fixture = new JobFixture().post({ schedule: counted(3), scheduleTimeZone: 'Europe/London' })
  fixture.post({ name: 'x', schedule: LATER }).post({ name: 'b', parents: ['a'] })
  fixture.post({ name: 'c', parents: ['b', 'a', 'x'] })
  t.strictSame(removeJob(fixture.jobState, 'b', START), [])
  t.strictSame(fixture.job('c').parents, ['a', 'x'])
  fixture.post({ name: 'b', parents: ['a'] }).events()
  const running = fixture.launch()
  t.strictSame(removeJob(fixture.runNow().jobState, 'a', START), [running])
  t.strictSame(fixture.events(), ['a deleted: it was deleted'])
  t.strictSame(fixture.job('c').parents, ['x'])
  t.strictSame(fixture.jobState.positionOf('c'), {})
  t.match(fixture.job('b'), { schedule: counted(3), scheduleTimeZone: 'Europe/London' })
  t.notOk('parents' in fixture.job('b'))
  t.strictSame(fixture.jobState.positionOf('b'), { nextMs: START + HOUR, left: 2 })
})
