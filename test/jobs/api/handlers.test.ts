// The job API's handlers: all fields of their responses, and their errors.

import t from 'tap'
import { bodyText, type HttpHandler } from '../../../src/actors/http.ts'
import { addRoutes, CHRONOS_PATHS } from '../../../src/jobs/api/routes.ts'
import { histogram } from '../../../src/jobs/api/statistics.ts'
import { type Run, taskIdOf } from '../../../src/jobs/runs/run.ts'
import {
  JobFixture,
  HOUR,
  HOURLY,
  LATER,
  MINUTE,
  requestOf,
  runOf,
  SECOND,
  START,
} from '../fixture.ts'
import type { SummaryRow } from '../test-bed.ts'

const ANYBODY = { 'access-control-allow-origin': '*' }
const TASK = `ct:${START}:0:a:`

const summary = async (fixture: JobFixture) =>
  (await fixture.get<{ jobs: SummaryRow[] }>('/jobs/summary')).jobs

/** Status and message of an error response. */
async function errorOf(fixture: JobFixture, method: string, path: string, body?: unknown) {
  const response = await fixture.request(method, path, body)
  const { status, message } = JSON.parse(bodyText(response)) as Record<string, string>
  return `${response.status} ${status}: ${message}`
}

t.test('a route matches only its full path and its methods', async t => {
  const fixture = new JobFixture().post()
  for (const path of [
    ...'/iso8601 /dependency /jobs /jobs/search /jobs/summary /leader /cluster'.split(' '),
    ...'/job/stat/ab /job/history/ab /job/next/ab /job/success/ab /job/ab /stats/mean'.split(' '),
    ...'/job/ab/task/id/progress /graph/dot /graph/csv'.split(' '),
  ]) {
    const wrong = `405 Method Not Allowed: method PATCH is not allowed for ${path}`
    t.equal(await errorOf(fixture, 'PATCH', path), wrong, path)
    t.equal(await errorOf(fixture, 'PATCH', `${path}/`), wrong, path)
    for (const other of [`/x${path}`, `${path}/x/y`])
      t.equal(await errorOf(fixture, 'PATCH', other), `404 Not Found: unknown path ${other}`)
  }
  for (const [path, status] of [
    ['/x/task/all', 404],
    ['/x/task/kill/a', 404],
    ['/task/all/x', 405],
    ['/task/kill/a/x', 405],
  ] as const)
    t.equal((await fixture.request('DELETE', path)).status, status, path)
})

t.test('every job route rejects an unknown name', async t => {
  const fixture = new JobFixture()
  for (const route of [
    ...['GET /job', 'GET /job/stat', 'GET /job/history', 'GET /job/next'],
    ...['PUT /job', 'PUT /job/success', 'DELETE /job', 'DELETE /task/kill'],
  ]) {
    const [method = '', path] = route.split(' ')
    const text = await errorOf(fixture, method, `${path}/nobody`)
    t.equal(text, "400 Bad Request: there is no job 'nobody'", route)
  }
  t.strictSame(fixture.effects, [])
})

t.test(
  'a definition must be JSON of at most 128 KiB, and is stored before the response',
  async t => {
    const fixture = new JobFixture()
    const padded = (size: number) => '{"name":"a"}'.padEnd(size)
    const post = (body: unknown, path = '/iso8601') => errorOf(fixture, 'POST', path, body)
    t.equal(await post(padded(128 * 1024 + 1)), '400 Bad Request: the body is larger than 128 KiB')
    t.equal(await post('{'), '400 Bad Request: the body is not valid JSON')
    t.match(await post({ name: 'b' }, '/dependency'), /^400 .* must have 'parents'$/)
    t.strictSame(fixture.effects, [])
    t.strictSame(await fixture.request('POST', '/iso8601', padded(128 * 1024)), {
      status: 204,
      headers: ANYBODY,
    })
    t.match(fixture.saved, [{ hasNewWork: true }])
    t.equal(
      (await fixture.request('PUT', '/dependency', { name: 'b', parents: ['a'] })).status,
      204,
    )
    t.strictSame(fixture.job('b').parents, ['a'])
  },
)

t.test('a store failure is not reported as a bad request', async t => {
  const fixture = new JobFixture()
  fixture.save = () => Promise.reject(new Error('the disk is full'))
  await t.rejects(fixture.request('POST', '/iso8601', { name: 'a' }), /the disk is full/)
})

t.test('search matches names and commands case-insensitively, ten jobs per page', async t => {
  const fixture = new JobFixture()
  fixture.post({ name: 'Backup', command: 'TAR' }).post({ name: 'start', command: 'go' })
  for (let i = 0; i < 11; i++) fixture.post({ name: `n${i}`, command: 'x' })
  const names = async (query: string) =>
    (await fixture.get<{ name: string }[]>(`/jobs/search?${query}`)).map(({ name }) => name)
  t.equal((await names('')).length, 10)
  t.strictSame(await names('any=Tar'), ['Backup', 'start'])
  t.strictSame(await names('any=go'), ['start'])
  t.strictSame(await names('name=BACK&command=tar'), ['Backup'])
  t.strictSame(await names('name=back&command=go'), [])
  t.strictSame(await names('offset=10&limit=2'), ['n8', 'n9'])
  for (const text of ['-1', '1x', ''])
    t.match(
      await errorOf(fixture, 'GET', `/jobs/search?offset=${text}`),
      "'offset' must be a number",
    )
})

t.test('the summary has the next run in the zone of its job', async t => {
  const fixture = new JobFixture().post({ schedule: '30 8 * * *', scheduleTimeZone: 'Asia/Tokyo' })
  fixture.post({ name: 'b', parents: ['a'] }).post({ name: 'off', schedule: LATER, disabled: true })
  const idle = { status: 'fresh', state: 'idle', parents: [], disabled: false }
  t.strictSame(await summary(fixture), [
    { ...idle, name: 'a', schedule: '30 8 * * *', nextRun: '2026-01-02T08:30:00.000+09:00' },
    { ...idle, name: 'b', schedule: '', parents: ['a'] },
    { ...idle, name: 'off', schedule: 'R/2030-01-01T00:00:00.000Z/P1D', disabled: true },
  ])
  t.notOk('schedule' in (await fixture.get<object>('/job/b')))
})

t.test("a job's status is the result of its last run", async t => {
  const [early, late] = ['2025-01-01T00:00:00Z', '2025-06-01T00:00:00Z']
  for (const [lastSuccess, lastError, status] of [
    [early, '', 'success'],
    ['', early, 'failure'],
    [late, early, 'success'],
    [early, late, 'failure'],
    [late, late, 'success'],
  ])
    t.equal((await summary(new JobFixture().post({ lastSuccess, lastError })))[0]!.status, status)
})

t.test('the summary says why a run has not started', async t => {
  const job = { schedule: LATER, scheduleTimeZone: 'Europe/Berlin' }
  const fixture = new JobFixture().post(job).runNow()
  const text = async () => (await summary(fixture)).map(it => `${it.state}: ${it.reason}`).join()
  const needs = 'queued: No offer has 0.1 CPUs, 128 MiB of memory and 256 MiB of disk yet'
  t.equal(await text(), needs)
  const constraints = [
    ['rack', 'EQUALS', 'r1'],
    ['os', 'LIKE', 'l.*'],
  ]
  fixture.post({ ...job, constraints })
  t.equal(await text(), `${needs}, with the constraints rack EQUALS r1, os LIKE l.*`)
  fixture.isConnected = false
  fixture.end('failure')
  t.equal(await text(), 'queued: The next attempt is at 2026-01-01T01:01:00+01:00')
  fixture.at(MINUTE)
  t.equal(await text(), 'queued: The scheduler is not connected to the master')
  fixture.launch()
  t.equal(await text(), '1 running: undefined')
  fixture.runNow()
  t.equal(await text(), '1 running: Waiting for an earlier run to finish')
})

t.test('/job/next lists five runs by default, and at most 100 or those that are left', async t => {
  const fixture = new JobFixture()
    .post({ schedule: HOURLY })
    .post({ name: 'child', parents: ['a'] })
  fixture.post({ name: 'off', schedule: LATER, disabled: true }).post({ name: 'over' })
  fixture.post({ name: 'once', schedule: 'R1/2030-01-01T00:00:00Z/P' })
  const counts = []
  for (const path of ['a', 'a?count=0', 'a?count=101', 'child', 'off', 'over', 'once'])
    counts.push((await fixture.get<string[]>(`/job/next/${path}`)).length)
  t.strictSame(counts, [5, 0, 100, 0, 0, 0, 1])
})

t.test('the history lists all runs with their details, newest first', async t => {
  const fixture = new JobFixture().post({ schedule: LATER, scheduleTimeZone: 'Europe/Berlin' })
  const startedMs = Date.parse('2026-03-04T05:06:07.890Z')
  const task = { agentId: 'S1', host: 'node-1', startedMs, endedMs: startedMs + 3_723_000 }
  const more = { message: 'why', elements: 7, untilMs: START + HOUR }
  fixture.jobState.setRun(runOf({ state: 'failure', ...task, ...more }))
  fixture.jobState.setRun(runOf({ attempt: 1 }))
  const common = { jobName: 'a', due: '2026-01-01T01:00:00.000+01:00', cause: 'schedule' }
  t.strictSame(await fixture.get('/job/history/a'), [
    {
      ...common,
      taskId: `ct:${START}:1:a:`,
      attempt: 1,
      status: 'Idle',
      slaveId: '',
      startTime: 'N/A',
      endTime: 'N/A',
      duration: 'N/A',
      numElementsProcessed: 0,
    },
    {
      ...common,
      taskId: TASK,
      attempt: 0,
      status: 'Fail',
      slaveId: 'S1',
      host: 'node-1',
      startTime: '03/04/26 05:06:07',
      endTime: '03/04/26 06:08:10',
      duration: '1h2m3s',
      numElementsProcessed: 7,
      until: '2026-01-01T02:00:00.000+01:00',
      message: 'why',
    },
  ])
})

t.test('a duration omits leading zero units', async t => {
  const fixture = new JobFixture().post({ schedule: LATER }).post({ name: 'b', parents: ['a'] })
  const cases: [Partial<Run>, string][] = [
    [{ startedMs: 5, endedMs: 5 + 499 }, '0s'],
    [{ startedMs: 5, endedMs: 5 + 59_500 }, '1m0s'],
    [{ startedMs: 5, endedMs: 5 + HOUR }, '1h0m0s'],
    [{ startedMs: 5, endedMs: 5 + 25 * HOUR + 59 * MINUTE + SECOND }, '25h59m1s'],
    [{ startedMs: 5 }, 'N/A'],
    [{ endedMs: 5 }, 'N/A'],
  ]
  for (const [times, duration] of cases) {
    fixture.jobState.setRun(runOf({ job: 'b', ...times }))
    const [run] = await fixture.get<{ duration: string; due: string }[]>('/job/history/b')
    t.strictSame([run!.duration, run!.due], [duration, '2026-01-01T00:00:00.000Z'])
  }
})

t.test('statistics measure successful runs from due time to end', async t => {
  const fixture = new JobFixture()
  for (const name of ['idle', 'a', 'quick']) fixture.post({ name, schedule: LATER })
  const ended = (dueMs: number, ms: number, more: Partial<Run> = {}) =>
    fixture.jobState.setRun(runOf({ dueMs, endedMs: dueMs + ms, state: 'success', ...more }))
  for (const [i, ms] of [10_000, 2_000, 30_000, 4_000].entries()) ended(i, ms, { agentId: 'S1' })
  ended(4, HOUR, { state: 'failure', agentId: 'S1' })
  ended(5, HOUR, { state: 'skipped' })
  ended(0, 500, { job: 'quick' })
  const stat = await fixture.get<{ histogram: object; taskStatHistory: { taskId: string }[] }>(
    '/job/stat/a',
  )
  t.match(stat.histogram, { median: 4_000, '75thPercentile': 10_000, mean: 11_500, count: 4 })
  t.strictSame(
    stat.taskStatHistory.map(({ taskId }) => taskId),
    ['ct:4:0:a:', 'ct:3:0:a:', 'ct:2:0:a:'],
  )
  t.strictSame(await fixture.get('/stats/mean'), [
    { jobNameLabel: 'a', time: 11.5 },
    { jobNameLabel: 'quick', time: 0.5 },
    { jobNameLabel: 'idle', time: 0 },
  ])
  for (const name of ['mode', 'constructor'])
    t.match(await errorOf(fixture, 'GET', `/stats/${name}`), `unknown statistic '${name}'`)
})

t.test('a histogram has the percentiles of Chronos, and zeros without runs', async t => {
  const of = (...values: number[]) => ({
    '75thPercentile': values[0],
    '95thPercentile': values[1],
    '98thPercentile': values[2],
    '99thPercentile': values[3],
    median: values[4],
    mean: values[5],
    count: values[6],
  })
  const hundred = Array.from({ length: 100 }, (_, i) => i + 1)
  t.strictSame(histogram(hundred), of(75, 95, 98, 99, 50, 50.5, 100))
  t.strictSame(histogram([]), of(0, 0, 0, 0, 0, 0, 0))
})

t.test('the graph has all jobs and their dependencies', async t => {
  const fixture = new JobFixture().post().post({ name: 'b', parents: ['a'] })
  const text = (type: string, body: string) => ({
    status: 200,
    headers: { ...ANYBODY, 'content-type': `${type}; charset=utf-8` },
    body,
  })
  t.strictSame(
    await fixture.request('GET', '/graph/dot'),
    text('text/plain', 'digraph G {\n  "a"\n  "b"\n  "a" -> "b"\n}\n'),
  )
  t.strictSame(
    await fixture.request('GET', '/graph/csv'),
    text('text/csv', 'node,a,fresh,queued\nnode,b,fresh,idle\nlink,a,b\n'),
  )
})

t.test("a manual run's arguments are trimmed and lose semicolons", async t => {
  const fixture = new JobFixture().post({ schedule: LATER })
  await fixture.request('PUT', '/job/a?arguments=+a%3Bb+c%3B+')
  await fixture.request('PUT', '/job/a')
  t.strictSame(
    fixture.jobState.runsOf('a').map(run => run.arguments),
    ['ab c', undefined],
  )
})

t.test('tasks are killed after the request is stored, and queued runs remain', async t => {
  for (const path of ['/task/kill/a', '/job/a']) {
    const fixture = new JobFixture().post({ concurrent: true }).runNow().runNow()
    const running = fixture.launch()
    fixture.launch('a', { isUnreported: true })
    await fixture.request('DELETE', path)
    t.strictSame(fixture.effects, ['save', `kill ${START}:0:a`, `kill ${START + 1}:0:a`])
    if (path === '/job/a') continue
    t.strictSame(fixture.jobState.runsOf('a')[0], { ...running, isUnwanted: true })
    t.strictSame(fixture.states(), ['running', 'killed', 'queued'])
  }
})

t.test('emptying the queue skips all runs without a task', async t => {
  const fixture = new JobFixture().post().runNow().post({ name: 'b' })
  fixture.launch()
  t.equal((await fixture.at(SECOND).request('DELETE', '/task/all')).status, 204)
  t.strictSame(fixture.states(), ['running', 'skipped'])
  t.match(fixture.jobState.runsOf('b'), [
    { state: 'skipped', endedMs: START + SECOND, message: 'The queue was emptied' },
  ])
  t.strictSame(fixture.effects, ['save'])
})

t.test('an async job reports its result as an integer status code', async t => {
  for (const [statusCode, state] of [
    [0, 'success'],
    ['0', 'success'],
    [-3, 'failure'],
  ] as const) {
    const fixture = new JobFixture().post({ async: true })
    const end = (id: string, body: object) => errorOf(fixture, 'PUT', `/task/${id}`, body)
    for (const id of [TASK, 'other', 'ct:1:0:a:'])
      t.equal(await end(id, { statusCode }), `400 Bad Request: there is no running task '${id}'`)
    fixture.launch()
    for (const wrong of [{}, { statusCode: 0.5 }, { statusCode: 'fine' }])
      t.match(await end(TASK, wrong), "'statusCode' must be a whole number")
    t.equal((await fixture.request('PUT', `/task/${TASK}`, { statusCode })).status, 204)
    t.match(fixture.jobState.runsOf('a')[0], { state, message: `reported status ${statusCode}` })
  }
})

t.test('the progress of a task adds up', async t => {
  const fixture = new JobFixture().post({ name: 'sort', dataProcessingJobType: true })
  const path = `/job/sort/task/${taskIdOf(fixture.launch('sort'))}/progress`
  for (const more of [2, '3'])
    await fixture.request('POST', path, { numAdditionalElementsProcessed: more })
  t.equal(fixture.jobState.runsOf('sort')[0]!.elements, 5)
})

t.test('read-only routes need only read access', async t => {
  const routes = new Map<string, { handler: HttpHandler; realm: string }>()
  addRoutes(new JobFixture(), (path, _, handler, realm) => routes.set(path, { handler, realm }))
  for (const base of ['/scheduler', '/v1/scheduler']) {
    t.equal(routes.get(base)?.realm, 'readwrite')
    for (const path of ['/jobs', '/job/history', '/graph', '/cluster'])
      t.equal(routes.get(base + path)?.realm, 'readonly')
    const response = await routes.get(base)!.handler(requestOf('GET', `/chronos${base}/cluster`))
    t.strictSame(JSON.parse(bodyText(response)), { frameworkId: 'F1' })
  }
  t.strictSame([routes.get('/ping')?.realm, routes.get('/leader')?.realm], ['open', 'open'])
  const kept = [...routes.keys()].filter(path => !CHRONOS_PATHS.some(it => path.startsWith(it)))
  t.strictSame(kept, [], 'a standby forwards all routes')
})
