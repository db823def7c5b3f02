// Rows of lists, and the overview: agents, frameworks, offers and tasks in each of their states.

import t from 'tap'
import type { AgentInfo } from '../../../src/messages/agent.ts'
import type { Task } from '../../../src/messages/task.ts'
import { parseResources } from '../../../src/resources/parse.ts'
import { MemoryDisk } from '../../../src/sim/memory-storage.ts'
import type { FrameworkRecord } from '../../../src/master/state/records.ts'
import { taskRow } from '../../../src/master/views/task-rows.ts'
import { Cluster, MULTI_ROLE, PARTITION_AWARE, task } from '../cluster.ts'

const amounts = (cpus: number, mem: number) => ({ cpus, gpus: 0, mem, disk: 0 })
const NONE = amounts(0, 0)
const RACK = [{ name: 'rack', type: 'TEXT' as const, text: { value: 'r1' } }]

async function call(c: Cluster, type: string, id: string): Promise<void> {
  await c.call(type, { agent_id: { value: id } })
  await c.settle()
}

t.test('rows of active and inactive agents', async t => {
  const c = await Cluster.start({
    disk: new MemoryDisk(),
    flags: { cluster: 'prod', agent_ping_timeout: '1secs', max_agent_ping_timeouts: '2' },
  })
  const agent = (hostname: string) => c.registered({ hostname, attributes: RACK })
  const [busy, draining, drained] = [await agent('busy'), await agent('b'), await agent('c')]
  const [deactivated, unfit, gone] = [await agent('d'), await agent('e'), await agent('f')]
  const [lost, away] = [await agent('g'), await agent('h')]
  const scheduler = await c.subscribed({ name: 'shop', checkpoint: true, ...PARTITION_AWARE })
  await c.settle()
  for (const { agent_id, ...offer } of scheduler.unused.splice(0)) {
    const at = [busy, draining].find(({ id }) => id === agent_id.value)
    if (!at) scheduler.decline([{ agent_id, ...offer }], 1000)
    else scheduler.accept([{ agent_id, ...offer }], [task(at.id!, { agent_id, ...offer })], 0)
  }
  await c.settle()
  await call(c, 'DRAIN_AGENT', draining.id!)
  await call(c, 'DRAIN_AGENT', drained.id!)
  await call(c, 'DEACTIVATE_AGENT', deactivated.id!)
  await call(c, 'MARK_AGENT_GONE', gone.id!)
  c.world.crash(lost.runtime.address)
  await c.world.advance(3_000)
  c.world.crash(away.runtime.address)
  unfit.answersPings = false
  unfit.say('pong', { agent_id: { value: unfit.id! }, unfit: 'the disk is full' })
  await c.settle()

  const { agents } = c.masterContext.state
  const { unreachable, gone: allGone } = c.masterContext.registryView
  const row = (of: typeof busy, state: string) => ({
    id: of.id,
    hostname: of.options.hostname,
    port: 5051,
    state,
    tasks: 0,
    resources: amounts(4, 4096),
    used_resources: NONE,
    offered_resources: NONE,
    attributes: { rack: 'r1' },
  })
  const here = (of: typeof busy, state: string) => ({
    ...row(of, state),
    registered_time: agents.get(of.id!)!.registeredAtMs / 1000,
  })
  const used = { tasks: 1, used_resources: amounts(1, 32) }
  const { rows } = await c.json('/list/agents?sort=id')
  t.strictSame(rows, [
    { ...here(busy, 'active'), ...used, offered_resources: amounts(3, 4064) },
    { ...here(draining, 'draining'), ...used },
    here(drained, 'drained'),
    here(deactivated, 'deactivated'),
    { ...here(unfit, 'unfit'), unfit: 'the disk is full' },
    { ...row(gone, 'gone'), since: allGone.get(gone.id!)! / 1000 },
    { ...row(lost, 'unreachable'), since: unreachable.get(lost.id!)! / 1000 },
    here(away, 'disconnected'),
  ])
  const states = 'drained deactivated unfit disconnected unreachable gone draining active'
  const overview = await c.json('/list/overview')
  t.ok(overview.elected_time > overview.start_time && overview.start_time > 1.7e9)
  t.strictSame(overview, {
    version: '1.12.0',
    id: c.masterContext.info.id,
    cluster: 'prod',
    leader: { hostname: 'master.example', port: 5050 },
    start_time: overview.start_time,
    elected_time: overview.elected_time,
    agents: Object.fromEntries(states.split(' ').map(state => [state, 1])),
    frameworks: { active: 1 },
    tasks: { TASK_STAGING: 2 },
    offers: 1,
    resources: { total: amounts(4, 4096), used: amounts(1, 32), offered: amounts(3, 4064) },
    failed: { count: 0 },
    disconnected_agents: [{ id: away.id, hostname: 'h', port: 5051 }],
    disconnected_frameworks: [],
    refused: [],
  })
  const [offer] = scheduler.unused
  t.strictSame((await c.json('/list/offers')).rows, [
    {
      id: offer!.id.value,
      framework_id: scheduler.id,
      framework: 'shop',
      role: '*',
      slave_id: busy.id,
      hostname: 'busy',
      port: 5051,
      resources: amounts(3, 4064),
    },
  ])
})

t.test('rows of frameworks, and of recovered agents', async t => {
  const c = await Cluster.start({ disk: new MemoryDisk() })
  const one = await c.registered({ attributes: RACK })
  const [known, lost, ended] = [
    await c.subscribed({ name: 'known', failover_timeout: 1e4, checkpoint: true }),
    await c.subscribed({ name: 'lost', failover_timeout: 1e4, checkpoint: true }, ['*']),
    await c.subscribed({ name: 'ended' }, ['*']),
  ]
  await c.running(known, one, 't1')
  await c.running(known, one, 't2')
  const two = await c.registered({ hostname: 'two' })
  await c.failover()
  await c.reregister(one)
  const about = {
    hostname: 'web',
    webui_url: 'http://web',
    principal: 'p',
    failover_timeout: 60,
    roles: ['a', 'b'],
  }
  const fresh = await c.subscribed({ name: 'fresh', ...about, ...MULTI_ROLE })
  for (const scheduler of [lost, ended]) {
    scheduler.subscribe()
    await c.settle()
  }
  c.world.crash(lost.address)
  ended.say({ type: 'TEARDOWN' })
  await c.settle()

  const { frameworks, completedFrameworks, agents } = c.masterContext.state
  const row = (of: typeof known, state: string) => ({
    id: of.id,
    name: of.info.name,
    state,
    hostname: '',
    webui_url: '',
    user: 'tester',
    principal: '',
    roles: ['*'],
    tasks: 0,
    used_resources: NONE,
    offered_resources: NONE,
    failover_timeout: of.info.failover_timeout ?? 0,
    registered_time: (frameworks.get(of.id!)?.registeredAtMs ?? 0) / 1000,
  })
  const [past] = completedFrameworks
  t.strictSame((await c.json('/list/frameworks?sort=id')).rows, [
    { ...row(known, 'recovered'), tasks: 2, used_resources: amounts(2, 64) },
    row(lost, 'disconnected'),
    {
      ...row(ended, 'completed'),
      registered_time: past!.registeredAtMs / 1000,
      unregistered_time: past!.unregisteredAtMs! / 1000,
    },
    { ...row(fresh, 'active'), ...about, offered_resources: amounts(2, 4032) },
  ])
  const { registeredAtMs, reregisteredAtMs } = agents.get(one.id!)!
  const [here, awaited] = (await c.json('/list/agents?sort=id')).rows
  t.match(here, {
    registered_time: registeredAtMs / 1000,
    reregistered_time: reregisteredAtMs! / 1000,
  })
  t.strictSame(awaited, {
    id: two.id,
    hostname: 'two',
    port: 5051,
    state: 'awaited',
    tasks: 0,
    attributes: {},
    resources: amounts(4, 4096),
    used_resources: NONE,
    offered_resources: NONE,
  })
  t.match(await c.json('/list/overview'), {
    disconnected_frameworks: [{ id: lost.id, name: 'lost', tasks: 0, failover_timeout: 1e4 }],
  })
})

t.test('rows of tasks in each state', t => {
  const framework = { id: 'F', info: { name: 'shop', user: 'ann' } } as FrameworkRecord
  const host = { hostname: 'node', port: 5055 }
  const row = (
    statuses?: { state: string }[],
    more: object = {},
    agent: AgentInfo | undefined = host,
  ) => {
    const ids = { task_id: { value: 't' }, agent_id: { value: 'S' }, framework_id: { value: 'F' } }
    const state = statuses?.at(-1)?.state ?? 'TASK_STAGING'
    return taskRow({ name: 'T', ...ids, state, statuses, ...more } as Task, framework, agent)
  }
  const usual = {
    id: 't',
    name: 'T',
    framework_id: 'F',
    framework: 'shop',
    slave_id: 'S',
    ...host,
    state: 'TASK_STAGING',
    role: '*',
    user: 'ann',
    resources: NONE,
    message: '',
  }
  t.strictSame(row(), usual)
  const runs = { state: 'TASK_RUNNING', timestamp: 5 }
  const ran = { ...usual, state: 'TASK_RUNNING', started: 5 }
  t.strictSame(row([runs]), ran)
  const ill = { state: 'TASK_RUNNING', timestamp: 7, healthy: false, message: 'cold' }
  t.strictSame(row([runs, ill]), { ...ran, healthy: false, message: 'cold' })
  const fails = { state: 'TASK_FAILED', timestamp: 9 }
  t.strictSame(row([runs, ill, fails]), { ...ran, state: 'TASK_FAILED', ended: 9 })
  t.strictSame(row([fails]), { ...usual, state: 'TASK_FAILED', ended: 9 }, 'it never started')
  t.strictSame(row([{ state: 'TASK_RUNNING' }]), { ...ran, started: 0 })
  t.strictSame(row([{ state: 'TASK_LOST' }]), { ...usual, state: 'TASK_LOST', ended: 0 })
  const resources = parseResources('cpus:2')
    .list()
    .map(it => ({ ...it, allocation_info: { role: 'r' } }))
  t.strictSame(row([], { user: 'zoe', resources }), {
    ...usual,
    user: 'zoe',
    role: 'r',
    resources: amounts(2, 0),
  })
  t.match(row([], {}, { hostname: 'node' }), { port: 5051 }, 'the usual port')
  t.end()
})
