// The detail routes for tasks, drains and operations.

import t from 'tap'
import { shownCommand } from '../../../src/agent/api/task-command.ts'
import type { Drains } from '../../../src/messages/draining.ts'
import type { OperationList } from '../../../src/messages/operation-list.ts'
import { parseResources } from '../../../src/resources/parse.ts'
import { Cluster, MULTI_ROLE } from '../cluster.ts'

const SECOND = 1e9

t.test(
  'a task is shown with its deadlines, and the reason if its command is unavailable',
  async t => {
    const c = await Cluster.start()
    const agent = await c.registered()
    const scheduler = await c.subscribed({ checkpoint: true, failover_timeout: 60 })
    const max_completion_time = { nanoseconds: 100 * SECOND }
    await c.running(scheduler, agent, 't1', { max_completion_time })
    const path = `/task?framework=${scheduler.id}&task=t1`
    const first = await c.json(path)
    const [running] = first.task.statuses
    t.match(first, {
      task: { id: 't1', state: 'TASK_RUNNING' },
      framework: 'test',
      hostname: 'host-1',
      port: 5051,
      no_command: "its agent's version does not report commands",
      deadlines: [{ what: 'completion', time: running.timestamp + 100 }],
    })
    void scheduler.runtime.shutdown()
    await c.world.advance(1000)
    const left = (await c.json(path)).deadlines
    t.match(left, [{ what: 'failover', text: /unless framework 'test' reconnects/ }, {}])
    t.equal(Math.round(left[0].time - c.master.clock.wall() / 1000), 59)
    t.equal((await c.get('/task?framework=x&task=t1')).status, 404)
    t.equal((await c.get('/task?task=t1')).status, 400)
  },
)

t.test('a drain shows its remaining tasks, its deadline, and what it waits for', async t => {
  const c = await Cluster.start()
  const agent = await c.registered()
  const scheduler = await c.subscribed({ checkpoint: true, failover_timeout: 1000 })
  const slow = { grace_period: { nanoseconds: 600 * SECOND } }
  await c.running(scheduler, agent, 't1', { kill_policy: slow })
  const drain = async () => ((await c.json('/drains')) as Drains).drains[0]!
  t.strictSame(await c.json('/drains'), { drains: [] })
  const agent_id = { value: agent.id }
  t.match(await c.call('DRAIN_AGENT', { agent_id, max_grace_period: '30secs' }), { status: 200 })
  const since = (await drain()).since!
  t.match(await drain(), {
    agent_id: agent.id,
    hostname: 'host-1',
    state: 'draining',
    max_grace_period: 30,
    mark_gone: false,
    tasks: 1,
    left: [{ framework: 'test', id: 't1', state: 'TASK_RUNNING', until: since + 30 }],
    until: since + 30,
    waits_for: '1 task has not ended',
  })
  scheduler.acknowledges = false
  agent.update('t1', 'TASK_KILLED')
  const killed = await c.status(scheduler, 't1', 'TASK_KILLED')
  t.equal((await drain()).waits_for, "'test' has not acknowledged the final status of 1 task")
  scheduler.acknowledge(killed)
  await c.world.advance(1000)
  t.match(await drain(), { state: 'drained', tasks: 0, left: { length: 0 }, waits_for: undefined })
})

t.test('a drain never extends the grace period of a task', async t => {
  const c = await Cluster.start()
  const agent = await c.registered()
  const scheduler = await c.subscribed()
  await c.running(scheduler, agent, 't1')
  await c.call('DRAIN_AGENT', { agent_id: { value: agent.id }, max_grace_period: '10mins' })
  const { since, until } = ((await c.json('/drains')) as Drains).drains[0]!
  t.equal(until, since! + 3)
})

t.test('operations are shown until they are done', async t => {
  const c = await Cluster.start()
  const agent = await c.registered({ performs: true })
  const db = await c.subscribed({ name: 'db', roles: ['db'], ...MULTI_ROLE })
  agent.store.waits = true
  const resources = parseResources('cpus:2')
    .list()
    .map(it => ({ ...it, reservations: [{ type: 'DYNAMIC' as const, role: 'db' }] }))
  db.operate([await c.offer(db)], { type: 'RESERVE', reserve: { resources } })
  await c.settle()
  const { operations } = (await c.json('/operations')) as OperationList
  t.match(operations, [
    {
      type: 'RESERVE',
      state: 'OPERATION_PENDING',
      hostname: 'host-1',
      framework: 'db',
      role: 'db',
      amounts: { cpus: 2 },
      volumes: { length: 0 },
      waits_for: 'the agent has not reported the result yet',
    },
  ])
  for (const waiting of agent.store.waiting) agent.perform(waiting)
  await c.settle()
  t.strictSame(await c.json('/operations'), { operations: [] })
})

t.test('a command is shown without secrets', t => {
  const variables = [
    { name: 'MODE', value: 'fast' },
    { name: 'DB_PASSWORD', value: 'sesame' },
    { name: 'DB', value: 'postgres://me:sesame@db.example/x' },
    { name: 'KEY', type: 'SECRET' as const, secret: { type: 'VALUE' as const } },
  ]
  const uris = [{ value: 'https://a.example/b?signature=sesame' }]
  const shown = shownCommand({ value: 'run', environment: { variables }, uris })
  t.strictSame(shown, {
    shell: true,
    value: 'run',
    arguments: [],
    environment: [
      { name: 'MODE', value: 'fast' },
      { name: 'DB_PASSWORD' },
      { name: 'DB', value: 'postgres://***@db.example/x' },
      { name: 'KEY' },
    ],
    uris: ['https://a.example/b?signature=***'],
  })
  t.end()
})
