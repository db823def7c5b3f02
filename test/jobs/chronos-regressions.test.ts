// Bugs that users of Chronos have reported, each as a regression test in virtual time.

import t, { type Test } from 'tap'
import { bodyText } from '../../src/actors/http.ts'
import { MASTER } from '../../src/sim/cluster.ts'
import { type Start, TestBed, type TestBedOptions } from './test-bed.ts'

const MINUTE = 60_000
const HOUR = 60 * MINUTE

/** The virtual clock begins with the year 2026. */
const at = (time: string): string => `2026-01-01T${time}:00.000Z`

function regression(
  name: string,
  options: TestBedOptions,
  run: (t: Test, bed: TestBed) => Promise<void>,
): void {
  t.test(name, async t => {
    const bed = new TestBed(options)
    await bed.advance(5_000)
    await run(t, bed)
    await bed.stop()
  })
}

const lasts = (durationMs: number, exitCode = 0) => ({ durationMs, exitCode })

regression('due runs start after a partition from the master', {}, async (t, bed) => {
  await bed.post({ name: 'hourly', schedule: 'R/2026-01-01T01:00:00Z/PT1H', command: 'x' })
  await bed.advance(HOUR - MINUTE)
  const cut = bed.cluster.world.partition([bed.runtime.address], [MASTER])
  await bed.advance(5 * MINUTE)
  t.same(bed.startsOf('hourly'), [])
  cut.mend()
  await bed.advance(HOUR)
  t.same(bed.startsOf('hourly'), [`${at('01:00')}/0`, `${at('02:00')}/0`])
})

regression('queued runs start after a master failover', {}, async (t, bed) => {
  await bed.post({ name: 'soon', schedule: 'R/2026-01-01T00:10:00Z/PT1H', command: 'x' })
  bed.cluster.crashMaster()
  await bed.advance(11 * MINUTE)
  const [job] = await bed.summary()
  t.match(job, { state: 'queued', reason: /not connected to the master/ })
  bed.cluster.bootMaster()
  await bed.advance(MINUTE)
  t.same(bed.startsOf('soon'), [`${at('00:10')}/0`])
})

regression(
  'the task of a deleted job is killed after a failover',
  { program: () => lasts(HOUR) },
  async (t, bed) => {
    await bed.post({ name: 'long', command: 'x' })
    await bed.advance(MINUTE)
    const tasks = async () => (await bed.cluster.state()).frameworks.flatMap(each => each.tasks)
    t.equal((await tasks()).length, 1)
    bed.cluster.world.partition([bed.runtime.address], [MASTER])
    t.equal((await bed.request('DELETE', '/v1/scheduler/job/long')).status, 204)
    bed.kill()
    bed.start()
    await bed.advance(MINUTE)
    t.strictSame(await tasks(), [])
  },
)

regression(
  'a failover starts no second copy of a running job',
  { program: () => lasts(HOUR) },
  async (t, bed) => {
    await bed.post({ name: 'long', command: 'x' })
    await bed.advance(MINUTE)
    bed.kill()
    await bed.advance(MINUTE)
    bed.start()
    await bed.advance(5 * MINUTE)
    t.equal(bed.starts.length, 1)
    t.match(await bed.summary(), [{ state: '1 running' }])
    await bed.advance(HOUR)
    t.equal(bed.starts.length, 1)
    t.equal((await bed.job('long')).successCount, 1)
  },
)

regression(
  'a failed one-off job stops after its retries',
  { program: () => lasts(1_000, 1) },
  async (t, bed) => {
    const schedule = 'R1/2026-01-01T00:10:00Z/PT1H'
    await bed.post({ name: 'once', schedule, command: 'x', retries: 2 })
    await bed.advance(3 * HOUR)
    t.same(
      bed.startsOf('once'),
      [0, 1, 2].map(attempt => `${at('00:10')}/${attempt}`),
    )
    const job = await bed.job('once')
    t.match(job, { errorCount: 1, errorsSinceLastSuccess: 1, disabled: false })
    t.match(job.schedule, /^R0\//)
  },
)

const child = (name: string, ...parents: string[]) => ({ name, parents, command: 'x' })
const later = (name: string) => ({ name, schedule: 'R/2030-01-01T00:00:00Z/P1D', command: 'x' })

regression('a new leader remembers which parents have succeeded', {}, async (t, bed) => {
  await bed.post(later('a'))
  await bed.post(later('b'))
  await bed.post(child('c', 'a', 'b'))
  await bed.request('PUT', '/v1/scheduler/job/a')
  await bed.advance(MINUTE)
  bed.kill()
  bed.start()
  await bed.advance(MINUTE)
  t.same(bed.startsOf('c'), [])
  await bed.request('PUT', '/v1/scheduler/job/b')
  await bed.advance(MINUTE)
  t.equal(bed.startsOf('c').length, 1)
})

regression('run history survives a failover without an external database', {}, async (t, bed) => {
  await bed.post({ name: 'minutely', schedule: 'R/2026-01-01T00:01:00Z/PT1M', command: 'x' })
  await bed.advance(10 * MINUTE)
  bed.kill()
  bed.start()
  await bed.advance(1_000)
  const run = { status: 'Success', duration: '1s', jobName: 'minutely', slaveId: /-S0$/ }
  t.match(await bed.get('/job/stat/minutely'), {
    histogram: { count: 10 },
    taskStatHistory: Array.from({ length: 5 }, () => run),
  })
  t.match(
    await bed.get('/job/history/minutely'),
    Array.from({ length: 10 }, () => run),
  )
})

{
  let fails = true
  const program = ({ job }: Start) => lasts(1_000, job === 'left' && fails ? 1 : 0)
  regression('a diamond runs in order after one failure', { program }, async (t, bed) => {
    await bed.post({ name: 'top', schedule: 'R/2026-01-01T01:00:00Z/PT1H', command: 'x' })
    await bed.post({ ...child('left', 'top'), retries: 0 })
    await bed.post(child('right', 'top'))
    await bed.post(child('bottom', 'left', 'right'))
    await bed.advance(HOUR + MINUTE)
    t.same(bed.startsOf('bottom'), [])
    fails = false
    await bed.advance(HOUR)
    const names = bed.starts.slice(3).map(({ job }) => job)
    t.same(names.toSorted(), ['bottom', 'left', 'right', 'top'])
    t.equal(names.at(-1), 'bottom')
  })
}

regression('a job with a missing parent is rejected', {}, async (t, bed) => {
  const answer = await bed.request('POST', '/v1/scheduler/dependency', child('c', 'nobody'))
  t.equal(answer.status, 400)
  t.match(JSON.parse(bodyText(answer)), { status: 'Bad Request', message: /do not exist: nobody/ })
})

regression(
  'a failed job without retries waits for its next due time',
  { program: () => lasts(100, 1) },
  async (t, bed) => {
    const schedule = 'R/2026-01-01T00:10:00Z/PT1H'
    await bed.post({ name: 'failing', schedule, command: 'x', retries: 0 })
    await bed.advance(2 * HOUR)
    t.same(bed.startsOf('failing'), [`${at('00:10')}/0`, `${at('01:10')}/0`])
  },
)

regression(
  'overlapping runs follow the overlap policy, and skipped ones are in the history',
  { program: () => lasts(150 * MINUTE) },
  async (t, bed) => {
    const job = { schedule: 'R/2026-01-01T01:00:00Z/PT1H', command: 'x' }
    for (const overlap of ['skip', 'queue', 'parallel']) {
      await bed.post({ ...job, name: overlap, overlap })
    }
    await bed.advance(4 * HOUR)
    const [one, two, three, four] = ['01:00', '02:00', '03:00', '04:00'].map(x => `${at(x)}/0`)
    t.same(bed.startsOf('skip'), [one, four])
    t.same(bed.startsOf('queue'), [one, two])
    t.same(bed.startsOf('parallel'), [one, two, three, four])
    const skipped = {
      status: 'Skipped',
      message: /skipped: it was due while an earlier run was active/,
    }
    t.match(await bed.get('/job/history/skip'), [{ status: 'Running' }, skipped, skipped, {}])
  },
)

regression('a schedule that starts in the past follows the catchUp policy', {}, async (t, bed) => {
  const job = { schedule: 'R5/2025-12-31T22:30:00Z/PT1H', command: 'x' }
  for (const catchUp of ['once', 'all', 'none']) await bed.post({ ...job, name: catchUp, catchUp })
  await bed.advance(MINUTE)
  t.same(bed.startsOf('once'), ['2025-12-31T22:30:00.000Z/0'])
  t.same(bed.startsOf('all'), ['2025-12-31T22:30:00.000Z/0', '2025-12-31T23:30:00.000Z/0'])
  t.same(bed.startsOf('none'), [])
  t.match(await bed.get('/job/history/none'), [{ status: 'Skipped' }])
  await bed.advance(6 * HOUR)
  t.equal(bed.startsOf('once').length, 5)
  t.equal(bed.startsOf('all').length, 5)
  t.equal(bed.startsOf('none').length, 3)
})

regression(
  "due times follow daylight saving time, and are shown in the job's zone",
  {},
  async (t, bed) => {
    const schedule = 'R/2026-03-29T02:15:00Z/P1D'
    await bed.post({ name: 'night', schedule, scheduleTimeZone: 'Europe/Berlin', command: 'x' })
    const nextRun = '2026-03-29T03:15:00.000+02:00'
    t.match(await bed.summary(), [{ nextRun, schedule: `R/${nextRun}/P1D` }])
    const then = '2026-03-30T02:15:00.000+02:00'
    t.same(await bed.get('/job/next/night?count=2'), [nextRun, then])
  },
)

regression('an async job runs until it reports its result', {}, async (t, bed) => {
  await bed.post({ name: 'own-end', command: 'x', async: true })
  // Reconciliation runs every ten minutes, and the master no longer knows this task.
  await bed.advance(30 * MINUTE)
  t.match(await bed.summary(), [{ state: '1 running' }])
  const id = bed.starts[0]!.environment['mesos_task_id']!
  const answer = await bed.request('PUT', `/scheduler/task/${id}`, { statusCode: 0 })
  t.equal(answer.status, 204)
  t.match(await bed.summary(), [{ state: 'idle' }])
  t.equal((await bed.job('own-end')).successCount, 1)
})

regression('a period of zero is allowed only for a single run', {}, async (t, bed) => {
  const job = { name: 'zero', command: 'x' }
  const answer = await bed.request('POST', '/v1/scheduler/iso8601', { ...job, schedule: 'R//PT0S' })
  t.equal(answer.status, 400)
  await bed.post({ ...job, schedule: 'R1//P' })
  await bed.advance(HOUR)
  t.equal(bed.starts.length, 1)
})
