// History from before a master's election: completed tasks from agents, and failed tasks from the
// journal.

import t from 'tap'
import { Actor } from '../../../src/actors/actor.ts'
import { serve } from '../../../src/actors/protocol.ts'
import { OutputStore } from '../../../src/master/history/output-store.ts'
import { Files } from '../../../src/messages/files.ts'
import { AgentHistory } from '../../../src/messages/history.ts'
import type { FrameworkInfo } from '../../../src/messages/framework.ts'
import type { TaskState } from '../../../src/messages/status.ts'
import type { Task } from '../../../src/messages/task.ts'
import { MemoryDisk } from '../../../src/sim/memory-storage.ts'
import { Cluster, type FakeAgent } from '../cluster.ts'

const infoOf = (id: string): FrameworkInfo => ({ id: { value: id }, name: `name ${id}`, user: 'u' })

/** A task of an agent that is the only one. `time`: when its last status came. */
const past = (framework: string, id: string, time: number, state: TaskState = 'TASK_FINISHED') =>
  ({
    name: id,
    task_id: { value: id },
    framework_id: { value: framework },
    resources: [],
    agent_id: { value: 'S' },
    state,
    statuses: [{ task_id: { value: id }, state, timestamp: time }],
  }) satisfies Task

/** An agent that remembers these tasks, the latest first, and tells two at a time. */
async function agentWith(c: Cluster, frameworks: readonly string[], tasks: readonly Task[]) {
  const asked: number[] = []
  const agent: FakeAgent = await c.registered({
    serves: [
      serve(AgentHistory, {
        completed: ({ skip }) => {
          asked.push(skip)
          const some = tasks.slice(skip, skip + 2)
          const agent_id = { value: agent.id! }
          return {
            frameworks: frameworks.map(infoOf),
            tasks: some.map(task => ({ ...task, agent_id })),
            left: Math.max(0, tasks.length - skip - 2),
          }
        },
      }),
    ],
  })
  return { agent, asked }
}

/** The completed tasks by framework, as operators see them. */
async function shown(c: Cluster): Promise<Record<string, string>> {
  const { frameworks, completed_frameworks } = await c.json('/frameworks')
  return Object.fromEntries(
    [...frameworks, ...completed_frameworks].map(({ name, completed_tasks: tasks }) => [
      name,
      tasks.map(({ id, state }: { id: string; state: string }) => `${id} ${state}`).join(', '),
    ]),
  )
}

t.test('a new master fetches completed tasks from reregistered agents', async t => {
  const c = await Cluster.start({ disk: new MemoryDisk() })
  const { agent, asked } = await agentWith(
    c,
    ['A', 'B'],
    [
      past('A', 'a3', 30),
      past('B', 'b1', 25, 'TASK_RUNNING'),
      past('A', 'a2', 20),
      past('A', 'a1', 10),
      past('C', 'c1', 5),
    ],
  )
  await c.world.advance(5_000)
  t.strictSame(asked, [], 'a new agent has no past')
  await c.failover()
  const old = await c.registered({ hostname: 'old' })
  await c.failover()
  await c.reregister(old)
  await c.reregister(agent)
  await c.world.advance(900)
  t.strictSame(asked, [], 'what runs is more urgent')
  await c.world.advance(1_000)
  t.strictSame(asked, [0, 2, 4], 'the one before was too old to tell')
  t.strictSame(await shown(c), {
    'name A': 'a1 TASK_FINISHED, a2 TASK_FINISHED, a3 TASK_FINISHED',
    'name B': 'b1 TASK_KILLED',
  })
  const [b, a] = (await c.json('/frameworks')).completed_frameworks
  t.match([b.unregistered_time, a.unregistered_time], [25, 30], 'the latest last')
  t.match(b.completed_tasks[0].statuses, [
    { state: 'TASK_RUNNING' },
    { state: 'TASK_KILLED', timestamp: 25, reason: 'REASON_FRAMEWORK_REMOVED' },
  ])
  await c.reregister(agent)
  await c.world.advance(5_000)
  t.equal(asked.length, 3, 'it is asked once')
})

t.test('fetching stops when the lists of completed tasks are full', async t => {
  const c = await Cluster.start({
    disk: new MemoryDisk(),
    flags: { max_completed_tasks_per_framework: '2', max_completed_frameworks: '1' },
  })
  const tasks = [9, 8, 7, 6, 5, 4].map(time => past('A', `a${time}`, time))
  const one = await agentWith(c, ['A'], tasks)
  const two = await agentWith(
    c,
    ['B'],
    [past('B', 'b3', 3), past('B', 'b2', 2), past('B', 'b1', 1)],
  )
  const three = await agentWith(c, ['A'], [past('A', 'a10', 10), past('A', 'a1', 1)])
  await c.failover()
  for (const { agent } of [one, two, three]) await c.reregister(agent)
  await c.world.advance(2_000)
  t.strictSame([one.asked, two.asked, three.asked], [[0, 2], [0], [0]])
  t.strictSame(await shown(c), { 'name A': 'a9 TASK_FINISHED, a10 TASK_FINISHED' })
})

t.test('a task that the master already knows is not added twice', async t => {
  const c = await Cluster.start({ disk: new MemoryDisk() })
  const tasks: Task[] = []
  const { agent } = await agentWith(c, [], tasks)
  const scheduler = await c.subscribed({ failover_timeout: 1e4 })
  for (const id of ['runs', 'ended']) await c.running(scheduler, agent, id)
  const id = scheduler.id!
  tasks.push(past(id, 'ended', 3), past(id, 'runs', 2, 'TASK_RUNNING'))
  tasks.push(past(id, 'ended', 3), past(id, 'early', 1))
  await c.failover()
  scheduler.subscribe()
  await c.reregister(agent)
  agent.update('ended', 'TASK_FINISHED')
  await c.world.advance(2_000)
  t.strictSame(await shown(c), { test: 'early TASK_FINISHED, ended TASK_FINISHED' })
  t.strictSame((await c.json('/frameworks')).frameworks[0].tasks.length, 1)
})

t.test('failed tasks are restored after a restart although their agents are gone', async t => {
  const written = new OutputStore(1e6)
  const records = Array.from({ length: 11 }, (_, i) =>
    written.add({
      framework: infoOf('A'),
      task: past('A', `a${i}`, i, 'TASK_FAILED'),
      time: 50 + i,
      hostname: 'node',
      port: 5055,
      stdout: { data: btoa(`said ${i}`), total: 6 },
    }),
  )
  records[3] = new Uint8Array([1, 2, 3])
  const added: Uint8Array[] = []
  const journal = { read: async () => records, append: (it: Uint8Array) => void added.push(it) }
  const c = await Cluster.start({ journal })
  await c.settle()
  const left = [0, 1, 2, 4, 5, 6, 7, 8, 9, 10]
  t.strictSame(await shown(c), { 'name A': left.map(i => `a${i} TASK_FAILED`).join(', ') })
  t.strictSame(await c.json('/task/output?framework=A&task=a10'), {
    framework_id: 'A',
    id: 'a10',
    slave_id: 'S',
    hostname: 'node',
    time: 60,
    stdout: { data: 'said 10', total: 6 },
  })
  t.equal((await c.get('/task/output?framework=A&task=a3')).status, 404)
  t.match((await c.json('/list/tasks?id=a1')).rows, [{ hostname: 'node', port: 5055 }])
  const metrics = await c.json('/metrics/snapshot')
  t.equal(
    metrics['master/kept_tails_bytes'],
    records.reduce((sum, { length }) => sum + length, -3),
  )
  t.strictSame(added, [])
  const agent = await c.registered()
  const scheduler = await c.subscribed()
  await c.running(scheduler, agent, 't1')
  agent.update('t1', 'TASK_FAILED')
  await c.world.advance(10_000)
  t.match(
    added.map(bytes => written.restore(bytes)),
    [{ task: { name: 't1', state: 'TASK_FAILED' }, hostname: 'host-1', port: 5051 }],
  )
})

class StdoutOnly extends Actor {
  readonly read: string[] = []
  readonly serves = [
    serve(Files, {
      browse: () => ({ ok: false, code: 'NOT_FOUND', message: '' }),
      read: ({ path }) => {
        if (!path.endsWith('/stdout')) return { ok: false, code: 'NOT_FOUND', message: '' }
        this.read.push(path)
        return { ok: true, offset: 0, data: btoa('why'), total: 3 }
      },
    }),
  ]
}

t.test('the output of a failed task reported by an agent is fetched once', async t => {
  const records: Uint8Array[] = []
  const journal = { read: async () => records, append: (it: Uint8Array) => void records.push(it) }
  const c = await Cluster.start({ disk: new MemoryDisk(), journal })
  const tasks = [past('A', 'bad', 9, 'TASK_FAILED'), past('A', 'good', 8)]
  const { agent, asked } = await agentWith(c, ['A'], tasks)
  const files = new StdoutOnly()
  agent.runtime.spawn(files, 'files')
  for (const count of [1, 2]) {
    await c.failover()
    await c.reregister(agent)
    await c.world.advance(10_000)
    t.strictSame([asked.length, files.read.length, records.length], [count, 1, 1])
  }
  t.match(await c.json('/task/output?framework=A&task=bad'), {
    hostname: 'host-1',
    stdout: { data: 'why', total: 3 },
  })
})

t.test('an agent without completed tasks may send a minimal response', async t => {
  const c = await Cluster.start({ disk: new MemoryDisk() })
  const agent = await c.registered({
    serves: [serve(AgentHistory, { completed: () => ({ left: 0 }) })],
  })
  await c.failover()
  await c.reregister(agent)
  await c.world.advance(2_000)
  t.strictSame([await shown(c), c.world.fatalities], [{}, []])
})
