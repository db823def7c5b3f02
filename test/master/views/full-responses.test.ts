// Agents and frameworks with all their fields, in the operator API and in the older endpoints.

import t from 'tap'
import { bodyText } from '../../../src/actors/http.ts'
import { MemoryDisk } from '../../../src/sim/memory-storage.ts'
import { Cluster, executor, MULTI_ROLE, task } from '../cluster.ts'

const scalar = (name: string, value: number, more: object = {}) => ({
  name,
  type: 'SCALAR',
  scalar: { value },
  ...more,
})
const free = (name: string, value: number) => scalar(name, value, { role: '*' })
const held = (name: string, value: number) =>
  scalar(name, value, { role: '*', allocation_info: { role: 'eng' } })
const amounts = (cpus: number, mem: number, disk = 0) => ({ cpus, mem, disk, gpus: 0 })
const RESERVED = { reservations: [{ type: 'STATIC', role: 'db' }] }

/** An agent that is drained, with a task, an executor and an ended task; and another one that is offered. */
async function cluster() {
  const c = await Cluster.start({ disk: new MemoryDisk() })
  const call = async (type: string, body?: object) => {
    const text = bodyText(await c.call(type, body))
    await c.settle()
    return text && JSON.parse(text)[type.toLowerCase()]
  }
  const agent = await c.registered({
    resources: 'cpus(db):1;cpus:4;mem:4096;disk:1000',
    attributes: [{ name: 'rack', type: 'TEXT', text: { value: 'r1' } }],
  })
  const about = { name: 'shop', roles: ['eng'], failover_timeout: 100, checkpoint: true }
  const scheduler = await c.subscribed({ ...about, ...MULTI_ROLE })
  const offer = await c.offer(scheduler)
  const own = { command: undefined, executor: executor('e1', 'cpus:0.5') }
  scheduler.accept([offer], [task('t1', offer, own), task('t2', offer)])
  await c.settle()
  agent.update('t1', 'TASK_RUNNING')
  agent.update('t2', 'TASK_FINISHED')
  await c.settle()
  const max_grace_period = { nanoseconds: 5e9 }
  await call('DRAIN_AGENT', { agent_id: { value: agent.id }, max_grace_period })
  const drain_info = { state: 'DRAINING', config: { max_grace_period, mark_gone: false } }
  const other = await c.registered({ hostname: 'other' })
  await c.offer(scheduler)
  return { c, call, agent, other, scheduler, drain_info }
}

t.test('a drained agent in the operator API and in /slaves', async t => {
  const { c, call, agent, drain_info } = await cluster()
  const { registeredAtMs } = c.masterContext.state.agents.get(agent.id!)!
  const { since_ms: since } = c.masterContext.registryView.deactivated.get(agent.id!)!
  const pid = 'slave(1)@10.0.1.1:5051'
  const reserved = { role: 'db', ...RESERVED }
  const inUse = [held('cpus', 1.5), held('mem', 32)]
  const agent_info = {
    id: { value: agent.id },
    hostname: 'host-1',
    port: 5051,
    checkpoint: true,
    attributes: [{ name: 'rack', type: 'TEXT', text: { value: 'r1' } }],
    resources: [
      scalar('cpus', 1, RESERVED),
      scalar('cpus', 4),
      scalar('mem', 4096),
      scalar('disk', 1000),
    ],
  }
  t.strictSame((await call('GET_AGENTS')).agents[0], {
    agent_info,
    active: false,
    deactivated: true,
    version: '1.12.0',
    pid,
    drain_info,
    registered_time: { nanoseconds: Math.round(registeredAtMs) * 1e6 },
    estimated_drain_start_time: { nanoseconds: Math.round(since!) * 1e6 },
    total_resources: [
      scalar('cpus', 1, reserved),
      free('cpus', 4),
      free('mem', 4096),
      free('disk', 1000),
    ],
    allocated_resources: inUse,
    capabilities: [{ type: 'MULTI_ROLE' }, { type: 'AGENT_DRAINING' }],
  })
  const {
    slaves: [shown],
  } = await c.json(`/slaves?slave_id=${agent.id}`)
  t.strictSame(shown, {
    id: agent.id,
    hostname: 'host-1',
    port: 5051,
    attributes: { rack: 'r1' },
    pid,
    registered_time: registeredAtMs / 1000,
    resources: amounts(5, 4096, 1000),
    used_resources: amounts(1.5, 32),
    offered_resources: amounts(0, 0),
    reserved_resources: { db: amounts(1, 0) },
    unreserved_resources: amounts(4, 4096, 1000),
    active: false,
    deactivated: true,
    version: '1.12.0',
    git_tag: 'mesos-ts-0.1.0',
    capabilities: ['MULTI_ROLE', 'AGENT_DRAINING'],
    drain_info,
    estimated_drain_start_time_seconds: since! / 1000,
    reserved_resources_full: { db: [scalar('cpus', 1, reserved)] },
    unreserved_resources_full: [free('cpus', 4), free('mem', 4096), free('disk', 1000)],
    used_resources_full: inUse,
    offered_resources_full: [],
    reserved_resources_allocated: {},
    unreserved_resources_allocated: amounts(1.5, 32),
  })
  await c.failover()
  const { agents, recovered_agents: awaited } = await call('GET_AGENTS')
  t.strictSame([agents, awaited.length, awaited[0]], [[], 2, agent_info])
})

t.test('a framework in the operator API and in /frameworks', async t => {
  const { c, call, agent, other, scheduler } = await cluster()
  const { registeredAtMs, offers } = c.masterContext.state.frameworks.get(scheduler.id!)!
  const registered_time = { nanoseconds: Math.round(registeredAtMs) * 1e6 }
  const [offer] = offers.values()
  const framework_id = { value: scheduler.id }
  const allocated = (name: string, value: number) =>
    scalar(name, value, { allocation_info: { role: 'eng' } })
  const entry = {
    framework_info: {
      id: framework_id,
      name: 'shop',
      user: 'tester',
      roles: ['eng'],
      checkpoint: true,
      failover_timeout: 100,
      capabilities: MULTI_ROLE.capabilities,
    },
    active: true,
    connected: true,
    recovered: false,
    offer_constraints: {},
    registered_time,
    reregistered_time: registered_time,
    offers: [
      {
        id: { value: offer!.id },
        framework_id,
        agent_id: { value: other.id },
        hostname: 'other',
        allocation_info: { role: 'eng' },
        resources: [allocated('cpus', 4), allocated('mem', 4096)],
        url: {
          scheme: 'http',
          path: '/slave(1)',
          address: { hostname: 'other', ip: '10.0.1.3', port: 5051 },
        },
      },
    ],
    allocated_resources: [held('cpus', 1.5), held('mem', 32)],
    offered_resources: [held('cpus', 4), held('mem', 4096)],
  }
  t.strictSame(await call('GET_FRAMEWORKS'), { frameworks: [entry], completed_frameworks: [] })
  t.strictSame(await call('GET_EXECUTORS'), {
    executors: [
      {
        executor_info: {
          executor_id: { value: 'e1' },
          framework_id,
          resources: [scalar('cpus', 0.5)],
          command: { value: './executor', shell: true },
        },
        agent_id: { value: agent.id },
      },
    ],
  })
  const counts = (counted: object) => ({
    TASK_STAGING: 0,
    TASK_STARTING: 0,
    TASK_RUNNING: 0,
    TASK_KILLING: 0,
    TASK_FINISHED: 0,
    TASK_KILLED: 0,
    TASK_FAILED: 0,
    TASK_LOST: 0,
    TASK_ERROR: 0,
    TASK_UNREACHABLE: 0,
    ...counted,
  })
  const summary = await c.json('/state-summary')
  t.strictSame(summary.frameworks, [
    {
      id: scheduler.id,
      name: 'shop',
      pid: scheduler.self,
      hostname: '',
      webui_url: '',
      active: true,
      connected: true,
      recovered: false,
      slave_ids: [agent.id],
      capabilities: ['MULTI_ROLE', 'RESERVATION_REFINEMENT'],
      used_resources: amounts(1.5, 32),
      offered_resources: amounts(4, 4096),
      ...counts({ TASK_RUNNING: 1, TASK_FINISHED: 1 }),
    },
  ])
  const [busy, idle] = summary.slaves
  t.match(busy, { framework_ids: [scheduler.id], ...counts({ TASK_RUNNING: 1, TASK_FINISHED: 1 }) })
  t.match(idle, { id: other.id, framework_ids: { length: 0 }, ...counts({}) })

  scheduler.say({ type: 'TEARDOWN' })
  await c.settle()
  const { unregisteredAtMs } = [...c.masterContext.state.completedFrameworks][0]!
  const { offers: _, allocated_resources: _used, offered_resources: _offered, ...rest } = entry
  t.strictSame(await call('GET_FRAMEWORKS'), {
    frameworks: [],
    completed_frameworks: [
      {
        ...rest,
        active: false,
        connected: false,
        unregistered_time: { nanoseconds: Math.round(unregisteredAtMs!) * 1e6 },
      },
    ],
  })
})

t.test('the master in the operator API', async t => {
  const { c, call } = await cluster()
  const { start_time, elected_time, master_info } = await call('GET_MASTER')
  t.ok(start_time < elected_time)
  t.strictSame(master_info, {
    id: c.masterContext.info.id,
    ip: 0x0100000a,
    port: 5050,
    pid: 'master@10.0.0.1:5050',
    hostname: 'master.example',
    version: '1.12.0',
    address: { hostname: 'master.example', ip: '10.0.0.1', port: 5050 },
    capabilities: [{ type: 'AGENT_UPDATE' }, { type: 'AGENT_DRAINING' }, { type: 'QUOTA_V2' }],
  })
})
