import t from 'tap'
import {
  Cluster,
  type FakeScheduler,
  MULTI_ROLE,
  PARTITION_AWARE,
  request,
  task,
} from '../cluster.ts'

const errors = (scheduler: FakeScheduler) => scheduler.of('ERROR').map(e => e.error.message)
const types = (scheduler: FakeScheduler) => scheduler.events.map(event => event.type)

const post = async (c: Cluster, call: object, headers: object = {}) => {
  const {
    status,
    body = '',
    stream,
  } = await c.request({
    ...request(
      '/api/v1/scheduler',
      { 'content-type': 'application/json', accept: 'application/json', ...headers },
      'POST',
    ),
    body: Buffer.from(JSON.stringify(call)),
  })
  return { status, body: String(body), stream }
}

t.test('a framework runs a task over HTTP, in JSON and in protobuf', async t => {
  for (const form of ['json', 'protobuf'] as const) {
    const c = await Cluster.start({ http: true })
    const agent = await c.registered()
    const scheduler = c.scheduler()
    scheduler.http!.form = form
    scheduler.subscribe()
    const offer = await c.offer(scheduler)
    t.same(types(scheduler), ['SUBSCRIBED', 'HEARTBEAT', 'OFFERS'], form)
    t.match(scheduler.of('SUBSCRIBED')[0]?.subscribed, {
      heartbeat_interval_seconds: 15,
      master_info: { hostname: 'master.example', version: '1.12.0' },
    })
    scheduler.accept([offer], [task('t1', offer)])
    await c.world.until(() => agent.tasks.has('t1'), 'the task is with the agent')
    agent.update('t1', 'TASK_FINISHED')
    await c.status(scheduler, 't1', 'TASK_FINISHED')
    await c.settle()
    t.equal(agent.tasks.size, 0, 'the update is acknowledged')
    t.same(
      scheduler.http!.answers.map(({ call, status, body }) => [call, status, body]),
      [
        ['ACCEPT', 202, ''],
        ['ACKNOWLEDGE', 202, ''],
      ],
    )
    t.equal(scheduler.http!.pieces.length, scheduler.events.length, 'one piece for each record')
    const [framework] = (await c.json('/frameworks')).frameworks
    t.equal(framework.pid, undefined)
    let isOver = false
    scheduler.onLost = () => (isOver = true)
    scheduler.say({ type: 'TEARDOWN' })
    await c.settle()
    t.ok(isOver, 'the stream ends with the framework')
  }
})

t.test('heartbeats are sent immediately and every 15 s', async t => {
  const c = await Cluster.start({ http: true })
  const scheduler = await c.subscribed()
  await c.world.advance(60_000)
  t.equal(scheduler.of('HEARTBEAT').length, 5)
})

t.test('a framework may change between HTTP and an actor', async t => {
  const c = await Cluster.start()
  const agent = await c.registered()
  const info = { failover_timeout: 60, ...PARTITION_AWARE }
  const first = await c.subscribed(info, [], false)
  await c.running(first, agent, 't1')
  const id = { id: { value: first.id! } }
  const second = await c.subscribed({ ...info, ...id }, [], true)
  await c.settle()
  t.same(errors(first), ['Framework failed over'])
  const third = await c.subscribed({ ...info, ...id }, [], true)
  t.same(errors(second), ['Framework failed over'])
  second.say({ type: 'REVIVE' })
  await c.settle()
  t.match(second.http!.answers.at(-1), { status: 400, body: /didn't match the stream ID/ })
  const fourth = await c.subscribed({ ...info, ...id }, [], false)
  t.same(errors(third), ['Framework failed over'])
  third.say({ type: 'REVIVE' })
  await c.settle()
  t.match(third.http!.answers.at(-1), { status: 403, body: 'Framework is not connected via HTTP' })
  agent.update('t1', 'TASK_FINISHED')
  await c.status(fourth, 't1', 'TASK_FINISHED')
  fourth.say({ type: 'TEARDOWN' })
  await c.settle()
  t.same(await c.offeredToNewcomer(), { cpus: 4, mem: 4096 })
})

t.test('when the stream is closed, the framework remains for its failover_timeout', async t => {
  const c = await Cluster.start({ http: true })
  const agent = await c.registered()
  const scheduler = await c.subscribed({ failover_timeout: 60 })
  await c.running(scheduler, agent, 't1')
  scheduler.http!.close()
  await c.settle()
  t.match((await c.json('/frameworks')).frameworks, [{ connected: false, active: false }])
  scheduler.say({ type: 'REVIVE' })
  await c.settle()
  t.match(scheduler.http!.answers.at(-1), { status: 403, body: 'Framework is not subscribed' })
  scheduler.subscribe()
  await c.settle()
  t.equal(scheduler.of('SUBSCRIBED').length, 2)
  scheduler.http!.close()
  await c.world.advance(61_000)
  t.equal((await c.json('/frameworks')).frameworks.length, 0)
  scheduler.subscribe()
  await c.settle()
  t.same(errors(scheduler), ['Framework has been removed'])
})

t.test('a scheduler that does not read is disconnected; others still get their events', async t => {
  const c = await Cluster.start({ http: true })
  const agent = await c.registered()
  const call = { type: 'SUBSCRIBE', subscribe: { framework_info: { user: 'u', name: 'deaf' } } }
  const { stream } = await post(c, call)
  const other = await c.subscribed({ role: 'other' })
  const [deaf] = (await c.json('/frameworks')).frameworks
  const data = 'A'.repeat(1024 * 1024)
  for (let i = 0; i < 130; i++) {
    for (const id of [deaf.id, other.id]) {
      agent.say('executor_message', {
        agent_id: { value: agent.id! },
        framework_id: { value: id },
        executor_id: { value: 'e' },
        data,
      })
    }
    await c.settle()
  }
  t.equal(other.of('MESSAGE').length, 130)
  t.same(
    (await c.json('/frameworks')).frameworks.map((f: { name: string }) => f.name),
    ['test'],
  )
  await t.rejects(async () => {
    for await (const _ of stream!);
  }, /unread/)
})

t.test('an invalid call is rejected with the reason', async t => {
  const c = await Cluster.start({ http: true })
  const known = await c.subscribed()
  const id = { framework_id: { value: known.id! } }
  const stream = { 'mesos-stream-id': known.http!.streamId }
  const framework_info = { user: 'u', name: 'n' }
  const uuid = Buffer.alloc(16).toString('base64')
  const ack = { agent_id: { value: 'a' }, task_id: { value: 't' }, uuid }
  const cases: [object, object, number, RegExp][] = [
    [{ type: 'SUBSCRIBE', subscribe: { framework_info } }, stream, 400, /should not include/],
    [
      { type: 'SUBSCRIBE', ...id, subscribe: { framework_info } },
      {},
      400,
      /'framework_id' differs/,
    ],
    [{ type: 'REVIVE' }, {}, 400, /Expecting 'framework_id' to be present/],
    [{ type: 'REVIVE', framework_id: { value: 'x' } }, {}, 400, /^Framework cannot be found$/],
    [{ type: 'REVIVE', ...id }, {}, 400, /should include the 'Mesos-Stream-Id'/],
    [{ type: 'ACKNOWLEDGE', ...id, acknowledge: ack }, stream, 400, /Not a valid UUID/],
    [{ type: 'UNKNOWN', ...id }, stream, 400, /./],
    [
      { type: 'UPDATE_FRAMEWORK', ...id, update_framework: { framework_info } },
      stream,
      400,
      /'framework_id' differs/,
    ],
  ]
  for (const [call, headers, status, message] of cases) {
    t.match(await post(c, call, headers), { status, body: message }, JSON.stringify(call))
  }
  t.match(await post(c, { type: 'REVIVE', ...id }, stream), { status: 202, body: '' })
})

t.test('UPDATE_FRAMEWORK reports whether it was accepted', async t => {
  const c = await Cluster.start({ http: true })
  const scheduler = await c.subscribed({ roles: ['a'], ...MULTI_ROLE })
  const answerTo = async (more: object, beside: object = {}) => {
    const framework_info = { ...scheduler.info, ...more }
    scheduler.say({ type: 'UPDATE_FRAMEWORK', update_framework: { framework_info, ...beside } })
    await c.settle()
    const { status, body } = scheduler.http!.answers.at(-1)!
    return `${status} ${body}`
  }
  t.equal(await answerTo({ name: 'renamed', roles: ['a', 'b'] }), '200 ')
  t.match((await c.json('/frameworks')).frameworks, [{ name: 'renamed', roles: ['a', 'b'] }])
  t.match(
    await answerTo({ user: 'x' }),
    /^400 FrameworkInfo update is not valid: .*'tester' to 'x'/,
  )
  t.match(await answerTo({ roles: ['/'] }), /^400 Supplied FrameworkInfo is not valid: /)
  t.match(
    await answerTo({}, { suppressed_roles: ['z'] }),
    /^400 'UpdateFramework' call is not valid: Suppressed roles \{ z \}/,
  )
})

t.test(
  'unimplemented operations are rejected, and unknown ones are reported as unknown',
  async t => {
    const c = await Cluster.start({ http: true })
    const agent = await c.registered()
    const scheduler = await c.subscribed()
    const offer = await c.offer(scheduler)
    const statuses = () =>
      scheduler
        .of('UPDATE_OPERATION_STATUS')
        .map(({ update_operation_status: { status } }) => [
          status.operation_id?.value,
          status.state,
        ])
    const reserve = (id: string) => ({
      type: 'RESERVE' as const,
      id: { value: id },
      reserve: { resources: [] },
    })
    const accept = (id: string) =>
      scheduler.say({
        type: 'ACCEPT',
        accept: { offer_ids: [offer.id], operations: [reserve(id)] },
      })
    accept('o1')
    accept('o2')
    const operations = [undefined, agent.id!, 'nowhere'].map((on, i) => ({
      operation_id: { value: `x${i}` },
      ...(on !== undefined && { agent_id: { value: on } }),
    }))
    scheduler.say({ type: 'RECONCILE_OPERATIONS', reconcile_operations: { operations } })
    await c.settle()
    t.same(statuses(), [
      ['o1', 'OPERATION_ERROR'],
      ['o2', 'OPERATION_ERROR'],
      ['x0', 'OPERATION_UNKNOWN'],
      ['x1', 'OPERATION_UNKNOWN'],
      ['x2', 'OPERATION_UNKNOWN'],
    ])
  },
)

t.test('offer constraints exclude agents, and the master reports that', async t => {
  const c = await Cluster.start({ http: true })
  const rack = (value: string) => [{ name: 'rack', type: 'TEXT' as const, text: { value } }]
  const r1 = await c.registered({ attributes: rack('r1') })
  const r2 = await c.registered({ attributes: rack('r2') })
  const scheduler = c.scheduler()
  const only = (value: string) => ({
    role_constraints: {
      '*': {
        groups: [
          {
            attribute_constraints: [
              { selector: { attribute_name: 'rack' }, predicate: { text_equals: { value } } },
            ],
          },
        ],
      },
    },
  })
  scheduler.subscribe([], only('r1'))
  await c.offer(scheduler)
  await c.settle()
  t.same(
    scheduler.offers.map(offer => offer.agent_id.value),
    [r1.id],
  )
  t.same((await c.json('/frameworks')).frameworks[0].offer_constraints, only('r1'))
  t.same((await c.json('/allocator/offer_constraints_debug')).frameworks, {
    [scheduler.id!]: {
      suppressed_roles: [],
      excluded_by_attribute_constraints: { '*': [r2.id] },
    },
  })
  t.match((await c.json(`/offers/why?agent_id=${r2.id}`)).frameworks, [
    { reason: "the framework's offer constraints exclude the agent" },
  ])
  scheduler.say({
    type: 'UPDATE_FRAMEWORK',
    update_framework: { framework_info: scheduler.info, offer_constraints: only('r2') },
  })
  await c.world.until(() => scheduler.offers.length > 1, 'the other agent is offered')
  t.equal(scheduler.offers[1]!.agent_id.value, r2.id)
  const refused = c.scheduler()
  refused.subscribe([], { role_constraints: { '*': { groups: [] } } })
  await c.settle()
  t.match(errors(refused), [/^Offer constraints are not valid: .* has an empty/])
})

t.test('calls, events and offers are counted for each framework', async t => {
  const c = await Cluster.start({ http: true })
  await c.registered()
  const scheduler = await c.subscribed({ name: 'a b' })
  scheduler.decline([await c.offer(scheduler)])
  await c.settle()
  const metrics = await c.json('/metrics/snapshot')
  const prefix = `master/frameworks/a%20b/${scheduler.id}`
  const shown = Object.entries(metrics).flatMap(([name, value]) =>
    name.startsWith(`${prefix}/`) && value !== 0 ? [[name.slice(prefix.length + 1), value]] : [],
  )
  t.same(Object.fromEntries(shown), {
    subscribed: 1,
    calls: 2,
    'calls/subscribe': 1,
    'calls/decline': 1,
    events: 3,
    'events/subscribed': 1,
    'events/heartbeat': 1,
    'events/offers': 1,
    'offers/sent': 1,
    'offers/declined': 1,
  })
  t.equal(metrics[`${prefix}/tasks/active/task_running`], 0)
})
