// The pages of lists that the dashboard and commands show.

import t from 'tap'
import * as v from 'valibot'
import {
  AgentPage,
  FrameworkPage,
  OfferPage,
  Overview,
  TaskPage,
} from '../../../src/messages/list.ts'
import { bodyText, type HttpHandler, type HttpResponse } from '../../../src/actors/http.ts'
import type { MasterContext } from '../../../src/master/state/context.ts'
import { listRoutes } from '../../../src/master/routes/lists.ts'
import { amountsOf } from '../../../src/master/views/sums.ts'
import { Cluster, PARTITION_AWARE, request } from '../cluster.ts'

async function lists(flags: Readonly<Record<string, string>> = {}) {
  const c = await Cluster.start({ flags })
  return {
    c,
    tasks: async (query = '') => v.parse(TaskPage, await c.json(`/list/tasks?${query}`)),
    agents: async (query = '') => v.parse(AgentPage, await c.json(`/list/agents?${query}`)),
    frameworks: async (query = '') =>
      v.parse(FrameworkPage, await c.json(`/list/frameworks?${query}`)),
  }
}
const ids = (page: { readonly rows: readonly { readonly id: string }[] }) =>
  page.rows.map(({ id }) => id)

t.test('tasks are searched, filtered, sorted and paginated', async t => {
  const { c, tasks } = await lists()
  const agent = await c.registered({ resources: 'cpus:16;mem:4096' })
  const scheduler = await c.subscribed({ name: 'shop' })
  for (const id of ['web-2', 'web-10', 'db']) await c.running(scheduler, agent, id)
  agent.update('db', 'TASK_FAILED')
  await c.status(scheduler, 'db', 'TASK_FAILED')
  t.strictSame(ids(await tasks()), ['db', 'web-10', 'web-2'], 'the latest first')
  t.strictSame(ids(await tasks('sort=name')), ['db', 'web-2', 'web-10'])
  t.strictSame(ids(await tasks('sort=-name&limit=1&offset=1')), ['web-2'])
  t.match(await tasks('offset=7'), { total: 3, offset: 7, rows: { length: 0 } })
  t.strictSame(ids(await tasks('search=RUNNING web host-1 shop')), ['web-10', 'web-2'])
  t.strictSame(ids(await tasks('search=web-1 db')), [])
  t.strictSame(ids(await tasks('state=completed')), ['db'])
  t.strictSame(ids(await tasks('state=failed,TASK_RUNNING&sort=id')), ['db', 'web-2', 'web-10'])
  t.equal((await tasks(`framework=${scheduler.id}&agent=host-1:5051&role=*`)).total, 3)
  t.equal((await tasks('framework=other')).total, 0)
  t.match((await tasks('id=web-2')).rows, [
    {
      name: 'web-2',
      framework: 'shop',
      framework_id: scheduler.id,
      slave_id: agent.id,
      hostname: 'host-1',
      port: 5051,
      state: 'TASK_RUNNING',
      role: '*',
      user: 'tester',
      resources: { cpus: 1, gpus: 0, mem: 32, disk: 0 },
    },
  ])
})

t.test('a task that uses a loan beside other resources shows their exact sum', async t => {
  const cpus = (value: number) => ({ name: 'cpus', type: 'SCALAR' as const, scalar: { value } })
  const list = [cpus(0.1), { ...cpus(0.2), revocable: {} }]
  t.strictSame(amountsOf(list), { cpus: 0.3, gpus: 0, mem: 0, disk: 0 })
})

t.test('invalid queries are rejected with a reason', async t => {
  const { c } = await lists()
  const refused = async (path: string) => {
    const { status, body } = await c.get(`/list/${path}`)
    t.equal(status, 400)
    return String(body)
  }
  t.match(await refused('tasks?state=runing'), /Unknown state 'runing'.*running/)
  t.match(await refused('agents?sort=size'), /Unknown sort key 'size'.*hostname/)
  t.match(await refused('tasks?limit=-1'), /'limit'/)
  t.match(await refused('tasks?sort=constructor'), /Unknown sort key/)
})

t.test('agents show their allocations, and stay listed while disconnected', async t => {
  const { c, agents, tasks, frameworks } = await lists({
    agent_ping_timeout: '1secs',
    max_agent_ping_timeouts: '2',
  })
  const [one, two] = [await c.registered(), await c.registered()]
  const scheduler = await c.subscribed({ ...PARTITION_AWARE })
  await c.running(scheduler, one, 't')
  const both = await agents()
  t.strictSame(ids(both), [one.id, two.id])
  t.match(both.rows[0], { tasks: 1, used_resources: { cpus: 1, mem: 32 }, state: 'active' })
  t.match(await frameworks(), { rows: [{ tasks: 1, used_resources: { cpus: 1 } }] })
  one.answersPings = false
  await c.status(scheduler, 't', 'TASK_UNREACHABLE')
  await c.settle()
  t.match((await agents('state=unreachable')).rows, [{ id: one.id, hostname: 'host-1', tasks: 0 }])
  t.match((await tasks('state=unreachable')).rows, [{ id: 't', hostname: 'host-1', port: 5051 }])
  t.equal((await agents('state=active')).total, 1)
})

t.test('offers and completed frameworks are listed', async t => {
  const { c, frameworks } = await lists()
  const agent = await c.registered()
  const scheduler = await c.subscribed()
  await c.offer(scheduler)
  const offers = v.parse(OfferPage, await c.json('/list/offers'))
  t.match(offers.rows, [{ slave_id: agent.id, framework: 'test', resources: { cpus: 4 } }])
  scheduler.say({ type: 'TEARDOWN' })
  await c.settle()
  t.match((await frameworks('state=completed')).rows, [{ id: scheduler.id, tasks: 0 }])
})

t.test('the ETag changes only when the rows change', async t => {
  const { c } = await lists()
  const first = await c.get('/list/tasks')
  const headers = { 'if-none-match': first.headers!['etag']! }
  t.equal((await c.get('/list/tasks', headers)).status, 304)
  const agent = await c.registered()
  t.equal((await c.get('/list/tasks', headers)).status, 304, 'an agent is no task')
  await c.running(await c.subscribed(), agent, 't')
  t.equal((await c.get('/list/tasks', headers)).status, 200)
})

t.test('changes are tracked only while lists are requested', async t => {
  const { c, agents } = await lists()
  const { changes } = c.masterContext.state
  await c.registered()
  t.equal(changes.take(), undefined)
  t.equal((await agents()).total, 1)
  await c.world.advance(50_000)
  t.equal((await agents()).total, 1)
  await c.world.advance(50_000)
  await c.registered()
  t.equal(changes.take()?.agents.size, 1, 'somebody has asked within a minute')
  await c.world.advance(11_000)
  t.equal(changes.take(), undefined)
  t.equal((await agents()).total, 2, 'everything is looked at again')
})

t.test('the overview counts everything, and omits old failures', async t => {
  const { c } = await lists({ cluster: 'prod' })
  const overview = async () => v.parse(Overview, await c.json('/list/overview'))
  const agent = await c.registered()
  const scheduler = await c.subscribed({ failover_timeout: 60 })
  for (const id of ['a', 'b']) await c.running(scheduler, agent, id)
  agent.update('b', 'TASK_FAILED')
  await c.status(scheduler, 'b', 'TASK_FAILED')
  t.match(await overview(), {
    cluster: 'prod',
    leader: { hostname: 'master.example', port: 5050 },
    agents: { active: 1 },
    frameworks: { active: 1 },
    tasks: { TASK_RUNNING: 1, TASK_FAILED: 1 },
    resources: { total: { cpus: 4 }, used: { cpus: 1 } },
    failed: { count: 1, latest: { id: 'b' } },
    disconnected_frameworks: { length: 0 },
    refused: { length: 0 },
  })
  await c.world.advance(16 * 60_000)
  t.strictSame((await overview()).failed, { count: 0 })
  c.world.crash(scheduler.address)
  await c.settle()
  t.match((await overview()).disconnected_frameworks, [{ tasks: 1, failover_timeout: 60 }])
})

/** The routes of lists over a master's state, with a clock of their own. */
async function answered() {
  const c = await Cluster.start()
  const at = { ms: 0, stepMs: 0 }
  const timers: { readonly atMs: number; readonly run: () => unknown }[] = []
  const m: MasterContext = {
    ...c.masterContext,
    monotonicMs: () => (at.ms += at.stepMs),
    delay: (ms, run) => {
      timers.push({ atMs: at.ms + ms, run })
      return { cancel: () => {} }
    },
  }
  const routes = new Map<string, HttpHandler>()
  const times = () => ({ startedAtMs: 0, electedAtMs: 0 })
  listRoutes(m, (path, _, handlers) => routes.set(path, handlers.GET!), {
    times,
    refused: () => [],
  })
  const run = (untilMs: number): void => {
    for (;;) {
      const next = timers.findIndex(({ atMs }) => atMs <= untilMs)
      if (next < 0) return
      const [{ atMs, run: end } = { atMs: 0, run: () => {} }] = timers.splice(next, 1)
      at.ms = Math.max(at.ms, atMs)
      end()
    }
  }
  const get = async (path: string, headers = {}) => {
    let answer: HttpResponse | undefined
    const asked = routes.get(path.replace(/\?.*/, ''))!(request(path, headers))
    void Promise.resolve(asked).then(it => (answer = it))
    for (; !answer; run(at.ms)) await new Promise(resolve => setImmediate(resolve))
    return answer
  }
  return { c, at, get, run, timers }
}

t.test('identical requests share a response until the list changes', async t => {
  const { c, get } = await answered()
  const first = await get('/list/agents?sort=id')
  t.match(first, { status: 200, headers: { 'cache-control': 'no-cache' } })
  const etag = first.headers!['etag']!
  t.strictSame((await get('/list/agents?sort=id')).headers, first.headers)
  t.strictSame(await get('/list/agents?sort=id', { 'if-none-match': etag }), {
    status: 304,
    headers: { etag },
  })
  t.not((await get('/list/agents?sort=-id')).headers!['etag'], etag, 'each question has its own')
  const overview = await get('/list/overview')
  t.strictSame((await get('/list/overview')).headers, overview.headers, 'it is the same')
  // 200 are kept.
  for (let i = 0; i < 197; i++) await get(`/list/tasks?search=${i}`)
  t.equal((await get('/list/agents?sort=id')).headers!['etag'], etag)
  for (let i = 200; i < 400; i++) await get(`/list/tasks?search=${i}`)
  t.not((await get('/list/agents?sort=id')).headers!['etag'], etag)
  await c.registered()
  t.match(JSON.parse(bodyText(await get('/list/agents?sort=id'))), { total: 1 })
})

t.test('a busy master serves slightly stale lists', async t => {
  const { c, at, get } = await answered()
  const total = async () => JSON.parse(bodyText(await get('/list/agents'))).total
  at.stepMs = 20
  t.equal(await total(), 0)
  await total()
  at.stepMs = 0
  await c.registered()
  t.equal(await total(), 0)
  at.ms += 10_000
  t.equal(await total(), 1)
})

t.test('lists are dropped a minute after the last request', async t => {
  const { c, at, get, run, timers } = await answered()
  await get('/list/agents')
  const { changes } = c.masterContext.state
  run(30_000)
  at.ms = 30_000
  await get('/list/agents')
  t.equal(timers.length, 1, 'one timer for all')
  run(60_000)
  t.ok(changes.take())
  run(90_000)
  t.equal(changes.take(), undefined)
  t.equal(timers.length, 0)
  await get('/list/agents')
  t.equal(timers.length, 1)
})
