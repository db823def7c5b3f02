// Deployments from their beginning to their end, the events about them, and what is placed meanwhile.

import t from 'tap'
import { checkChanges, failedChecks } from '../../../src/services/state/check-events.ts'
import {
  conditionOf,
  deploymentEvents,
  healthChanged,
  unhealthyKill,
} from '../../../src/services/state/events.ts'
import type { Failure } from '../../../src/services/model/instance.ts'
import { offerOf } from '../placement/given.ts'
import { idsOf, Office, timeAt, WEB } from '../office.ts'
import {
  appOf,
  CHECK,
  COMMAND,
  deploymentOf,
  GOOD,
  ILL,
  instanceOf,
  NOW,
  V1,
  V2,
} from '../reconcile/samples.ts'

const types = (office: Office): string[] => office.heard().map(({ eventType }) => eventType)
const moving = ({ books }: Office): string[] =>
  idsOf([...books.instances.values()].filter(({ moves }) => moves))
const failureOf = (version: string): Failure => ({
  ...{ appId: '/web', taskId: 't', agentId: 'a', host: 'h' },
  ...{ state: 'TASK_FAILED', message: '', atMs: NOW, version },
})

t.test('events of a deployment have its plan, and its step or its reason', async t => {
  const [old, next] = [appOf(), appOf({ id: '/db' })]
  const steps = [[{ action: 'StopApplication', app: '/web' }], []] as const
  const deployment = deploymentOf(
    { '/web': old, '/db': null },
    { '/web': null, '/db': next },
    steps,
  )
  const plan = {
    ...{ id: 'd1', version: V2, steps: [{ actions: steps[0] }, { actions: [] }] },
    ...{ original: { apps: [old] }, target: { apps: [next] } },
  }
  const group = { groupId: '/', version: V2 }
  t.strictSame(deploymentEvents(deployment, 'info'), [
    { eventType: 'deployment_info', plan, currentStep: { actions: steps[0] } },
  ])
  t.strictSame(
    deploymentEvents({ ...deployment, currentStep: 2 }, 'step_success')[0]?.['currentStep'],
    { actions: [] },
  )
  t.strictSame(deploymentEvents(deployment, 'success'), [
    { eventType: 'deployment_success', id: 'd1', plan },
    { eventType: 'group_change_success', ...group },
  ])
  t.strictSame(deploymentEvents(deployment, 'failed', 'why'), [
    { eventType: 'deployment_failed', id: 'd1', plan, reason: 'why' },
    { eventType: 'group_change_failed', ...group, reason: 'why' },
  ])
})

t.test('events about health name the instance and the check', async t => {
  const instance = instanceOf({ id: 'i', health: [ILL, { ...ILL }, GOOD] })
  const own = { appId: '/web', instanceId: 'i' }
  t.equal(conditionOf({ state: 'TASK_GONE_BY_OPERATOR' }), 'GoneByOperator')
  t.strictSame(healthChanged(instance, false), [
    {
      ...{ eventType: 'instance_health_changed_event', instanceId: 'i', runSpecId: '/web' },
      ...{ agentId: 'agent-1', host: 'host-1', runSpecVersion: V1, healthy: false },
    },
    { eventType: 'health_status_changed_event', ...own, version: V1, alive: false },
  ])
  t.match(unhealthyKill(instance, 'why'), { ...own, slaveId: 'agent-1', reason: 'why' })
  const app = appOf({ healthChecks: [COMMAND, CHECK, COMMAND, COMMAND] })
  t.strictSame(failedChecks(app, { health: [ILL, ILL] }, instance), [
    { eventType: 'failed_health_check_event', ...own, taskId: 'i._app.1', healthCheck: CHECK },
  ])
  const other = { ...CHECK, path: '/other' }
  const before = { '/web': appOf({ healthChecks: [COMMAND, CHECK] }) }
  const after = { '/web': appOf({ healthChecks: [{ ...COMMAND }, other] }, V2) }
  t.strictSame(checkChanges({ before, after }), [
    { eventType: 'remove_health_check_event', appId: '/web', version: V1, healthCheck: CHECK },
    { eventType: 'add_health_check_event', appId: '/web', version: V2, healthCheck: other },
  ])
})

t.test('each step and each end of a deployment is told once', async t => {
  const office = new Office()
  const end = ['deployment_step_success', 'deployment_success', 'group_change_success']
  await office.ask('POST /v2/apps', WEB)
  t.strictSame(types(office).toSorted(), [
    'api_post_event',
    'deployment_info',
    'deployment_step_success',
  ])
  office.books.takeChanges()
  office.settle()
  t.strictSame([types(office), office.books.takeChanges()], [[], []])
  office.put({ id: 'web-0', version: timeAt(0) })
  office.settle()
  t.strictSame(types(office), end)
  await office.ask('DELETE /v2/apps/web')
  t.strictSame(types(office), ['deployment_info'])
  office.books.remove(office.kills[0]!)
  office.caretaker.changed('/web')
  office.settle()
  t.strictSame(types(office), [...end, 'app_terminated_event'])
})

t.test('a change that touches no app is no deployment', async t => {
  const office = new Office()
  await office.run({}, {})
  office.heard()
  office.books.takeChanges()
  const same = await office.ask('PUT /v2/apps', [{ id: '/web' }])
  t.strictSame([same.json.version, office.books.takeChanges()], [timeAt(0), []])
  await office.ask('POST /v2/groups/empty', {})
  t.strictSame([types(office), office.books.tree.version], [[], timeAt(1)])
})

t.test('no more deployments run than are allowed, but one may replace another', async t => {
  const office = new Office({ maxRunningDeployments: 2 })
  for (const id of ['a', 'b']) await office.run({ id: `/${id}`, instances: 1 })
  t.match(await office.ask('POST /v2/apps', WEB), {
    status: 403,
    text: /2 deployments are running/,
  })
  office.heard()
  t.equal(await office.status('PUT /v2/apps/a?force=true', { mem: 5 }), 200)
  t.match(office.heard()[0], { eventType: 'deployment_failed', id: 'd1', reason: /^replaced by/ })
  t.equal(office.books.deployments.size, 2)
})

t.test('apps get the user, the network and the features of the scheduler', async t => {
  const office = new Office({ user: 'www', network: 'blue', features: new Set(['gpu_resources']) })
  t.match(await office.run({ gpus: 1, networks: [{}] }), {
    user: 'www',
    networks: [{ name: 'blue' }],
  })
})

t.test(
  'an upgrade goes on by request only if old instances run, and nothing else is under way',
  async t => {
    const office = new Office()
    await office.run({}, {})
    const deployments = async () => {
      await office.ask('PUT /v2/apps/web', {})
      return [...office.books.deployments.values()].map(({ id, steps }) => [id, steps])
    }
    office.put({ id: 'old', version: V1, goal: 'stop' })
    t.strictSame(await deployments(), [])
    office.put({ id: 'old', version: V1 })
    const restart = [['d3', [[{ action: 'RestartApplication', app: '/web' }]]]]
    t.strictSame(await deployments(), restart)
    t.strictSame(await deployments(), restart)
  },
)

t.test('instances are marked to move for as long as their deployment runs', async t => {
  const office = new Office({ maxRunningDeployments: 1 })
  const spread = (query = '') => office.status(`POST /v2/apps/web/restart?rebalance${query}`)
  await office.run(
    {},
    { startedAtMs: 1 },
    { startedAtMs: 2 },
    { startedAtMs: 3 },
    { state: 'TASK_STAGING', stagedAtMs: NOW - 1 },
  )
  office.put({ goal: 'stop', killedAtMs: NOW })
  await office.ask('DELETE /v2/deployments/d1?force=true')
  office.offer(offerOf('free'))
  await office.run({ id: '/other', instances: 1 })
  t.strictSame([await spread(), moving(office)], [403, []])
  await office.ask('DELETE /v2/deployments/d2?force=true')
  t.strictSame([await spread(), moving(office)], [200, ['web-2']])
  t.equal(await spread(), 409)
  office.heard()
  t.strictSame([await spread('&force=true'), moving(office)], [200, ['web-2']])
  t.strictSame(types(office), ['deployment_failed', 'group_change_failed', 'deployment_info'])
  await office.ask(`DELETE /v2/deployments/${[...office.books.deployments.keys()][0]}?force=true`)
  t.strictSame(moving(office), [])
})

t.test('a deployment that fails leads old apps back, and leaves new ones', async t => {
  const office = new Office({ limits: { maxFailures: 1 } })
  await office.run({}, {})
  await office.run({ id: '/gone' }, {})
  await office.ask('PUT /v2/groups', {
    apps: [
      { ...WEB, cmd: 'bad' },
      { ...WEB, id: '/new' },
    ],
  })
  office.heard()
  office.caretaker.blame(failureOf(timeAt(2)))
  t.strictSame(office.settle().failed, [])
  office.caretaker.blame(failureOf(timeAt(2)))
  const [failed] = office.settle().failed
  t.match(office.heard(), {
    0: { eventType: 'deployment_step_failure' },
    1: { eventType: 'deployment_failed', reason: '/web has failed 2 times' },
    length: 3,
  })
  const { apps } = office.changes.giveUp(failed!, { nowMs: NOW, id: 'back', rollbackOf: 'why' })
  t.strictSame(apps.toSorted(), ['/gone', '/web'])
  t.strictSame([office.app().cmd, office.app('/new').cmd], ['serve', 'serve'])
  t.match(office.books.deployments.get('back'), {
    rollbackOf: 'why',
    kept: { '/web': { cmd: 'serve' } },
  })
})

t.test('a rollback restores the dependencies of groups, too', async t => {
  const office = new Office()
  const tree = (ofWeb: string[], ofDb: string[]) => ({
    apps: [{ ...WEB, dependencies: ofWeb }],
    groups: [
      { id: 'db', dependencies: ofDb, apps: [{ ...WEB, id: 'main', cmd: ofDb.join() || 'x' }] },
    ],
  })
  await office.ask('PUT /v2/groups', tree(['/db'], []))
  await office.ask('DELETE /v2/deployments/d1?force=true')
  await office.ask('PUT /v2/groups', tree([], ['/web']))
  const dependencies = () => [
    office.app().dependencies,
    office.books.tree.groups.get('/db')?.dependencies,
  ]
  t.strictSame(dependencies(), [[], ['/web']])
  await office.ask(`DELETE /v2/deployments/${[...office.books.deployments.keys()].join()}`)
  t.strictSame(dependencies(), [['/db'], []])
})

t.test('the next round is due when a deadline of a deployment or an app comes', async t => {
  const office = new Office({ limits: { timeoutMs: 9_000 }, launchTimeoutMs: 20_000 })
  t.equal(office.settle().againAtMs, Infinity)
  await office.run({}, { state: 'TASK_STAGING', stagedAtMs: NOW })
  t.equal(office.settle().againAtMs, NOW + 9_000)
  await office.ask('DELETE /v2/deployments/d1?force=true')
  t.equal(office.settle().againAtMs, NOW + 20_000)
  office.heard()
  office.nowMs += 20_000
  t.strictSame([idsOf(office.settle().kills), types(office)], [['web-0'], []])
  t.match(office.books.failures.get('/web'), { message: /not running 20 s after/ })
})

t.test('instances of an app that is gone are killed again and again, or forgotten', async t => {
  const office = new Office()
  office.put({ id: 'runs' })
  office.put({ id: 'rests', goal: 'rest' })
  t.match(office.settle(), { kills: [{ id: 'runs' }], againAtMs: NOW + 10_000 })
  t.strictSame(
    [types(office), [...office.books.instances.keys()]],
    [['instance_changed_event'], ['runs']],
  )
  office.nowMs += 9_999
  t.strictSame(office.settle().kills, [])
  office.nowMs += 1
  t.equal(office.settle().kills.length, 1)
  office.books.remove(office.kills[0]!)
  office.caretaker.changed('/web')
  t.equal(office.settle().againAtMs, Infinity)
})

t.test('new instances go where the fewest of their version are', async t => {
  const office = new Office({ maxInstancesPerOffer: 9 })
  const on = (host: string, more = {}) => ({ host, agentId: `S-${host}`, ...more })
  await office.run({ instances: 6 }, on('a'), on('a'), on('b'), on('c', { goal: 'expunge' }))
  office.put({ ...on('c'), version: V1 })
  office.settle()
  const { uses, left } = office.offer(offerOf('a'), offerOf('b'), offerOf('c'))
  t.strictSame(
    uses.map(({ operations }) => operations.length),
    [0, 1, 2],
  )
  t.strictSame([...left], [['/web', { start: 0, resume: [] }]])
})

t.test(
  'the rest of an offer is wanted at once only if the limit has kept instances out',
  async t => {
    const isCut = async (agents: number, app: object) => {
      const office = new Office({ maxInstancesPerOffer: 1 })
      await office.run(app)
      const offers = Array.from({ length: agents }, (_, i) => offerOf(`h${i}`))
      return office.offer(...offers, offerOf('full', { resources: 'mem:1' })).isCut
    }
    t.equal(await isCut(5, { instances: 6 }), true)
    t.equal(await isCut(4, { instances: 6 }), false)
    t.equal(await isCut(5, { instances: 5 }), false)
    t.equal(await isCut(5, { instances: 6, cpus: 99 }), false)
  },
)

t.test('a task knows whether its group enforces its role', async t => {
  for (const enforceRole of [true, false]) {
    const office = new Office()
    await office.ask('POST /v2/groups/shop', { enforceRole })
    const { role } = await office.run({ id: '/shop/web', instances: 1 })
    const { uses } = office.offer(offerOf('h', { role }))
    t.match(
      JSON.stringify(uses),
      new RegExp(`ENFORCE_GROUP_ROLE","type":"VALUE","value":"${enforceRole}"`),
    )
  }
})

t.test('an instance that rests waits for an offer of its own agent', async t => {
  const office = new Office({ role: 'data' })
  const volumes = [{ containerPath: 'a', persistent: { size: 1 } }]
  const resting = { goal: 'rest', state: 'TASK_FAILED', agentId: 'S-own' } as const
  await office.run({ container: { type: 'MESOS', volumes } }, resting, {
    ...resting,
    agentId: 'S-far',
  })
  const offer = (host: string) => office.offer(offerOf(host, { role: 'data' }))
  t.strictSame([offer('other').left.size, (await office.get('/v2/queue')).queue[0].count], [0, 2])
  t.match(offer('own').left.get('/web'), { start: 0, resume: { length: 1, 0: { id: 'web-1' } } })
  t.match(office.books.instances.get('web-0'), { goal: 'run', taskId: 'web-0._app.2' })
  t.equal(office.caretaker.queue.get('/web')?.resume.length, 1)
})

t.test('a new instance has to prove itself only where failures are limited', async t => {
  const kills = async (limits: object, labels: object) => {
    const office = new Office({ limits })
    await office.run({ labels }, {})
    await office.ask('PUT /v2/apps/web', { cmd: 'next' })
    office.put({ version: office.app().version, startedAtMs: NOW })
    const atOnce = office.settle().kills.length
    office.nowMs += 10_000
    return [atOnce, idsOf(office.settle().kills)[0]]
  }
  t.equal((await kills({}, {}))[0], 1)
  t.strictSame(await kills({ maxFailures: 1 }, {}), [0, 'web-0'])
  t.strictSame(await kills({}, { MARATHON_DEPLOYMENT_MAX_FAILURES: '1' }), [0, 'web-0'])
})

t.test('an app wants no instances before its step, and then those of its new version', async t => {
  const office = new Office()
  const web = { ...WEB, dependencies: ['/db'] }
  const wanted = () => [...office.caretaker.queue.values()].map(({ app }) => `${app.id} ${app.cmd}`)
  await office.ask('PUT /v2/apps', [{ ...WEB, id: '/db' }, web])
  t.strictSame(wanted(), ['/db serve'])
  office.put({ appId: '/db', version: timeAt(0) })
  office.settle()
  t.strictSame(wanted(), ['/web serve'])
  await office.ask('PUT /v2/apps?force=true', [
    { id: '/db', instances: 2 },
    { id: '/web', cmd: 'next' },
  ])
  t.strictSame(wanted().toSorted(), ['/db serve', '/web serve'])
  office.put({ appId: '/db', version: timeAt(0) })
  office.settle()
  t.strictSame(wanted(), ['/web next'])
  await office.ask('DELETE /v2/apps/web')
  t.strictSame([wanted(), office.caretaker.waitsFor('/web')], [[], ''])
})

t.test('an instance that has ended since it was chosen does not come back', async t => {
  const office = new Office()
  await office.desk.end([instanceOf()], false)
  t.equal(office.books.instances.size, 0)
})

t.test('new instances with data avoid agents on which others rest', async t => {
  const office = new Office({ role: 'data' })
  const volumes = [{ containerPath: 'a', persistent: { size: 1 } }]
  const localVolumes = [{ containerPath: 'a', uuid: 'u', persistenceId: 'p' }]
  const resting = { goal: 'rest', state: 'TASK_FAILED', agentId: 'S-a', localVolumes } as const
  await office.run(
    { instances: 6, container: { type: 'MESOS', volumes } },
    resting,
    resting,
    resting,
  )
  const { uses } = office.offer(...['a', 'b'].map(host => offerOf(host, { role: 'data' })))
  t.strictSame(
    uses.map(({ operations }) => operations.length > 0),
    [false, true],
  )
  office.caretaker.placed('/web', { start: 1, resume: [instanceOf()] })
  t.equal(office.caretaker.queue.get('/web')?.start, 1)
})

t.test('instances that rest go with their app, and their volumes are given back', async t => {
  const office = new Office()
  const localVolumes = [{ containerPath: 'a', uuid: 'u', persistenceId: 'p' }]
  await office.run({ instances: 0 }, { goal: 'rest', localVolumes })
  office.put({ goal: 'stop', killedAtMs: NOW })
  await office.ask('DELETE /v2/apps/web')
  t.strictSame(
    [office.books.instances.has('web-0'), [...office.books.abandoned]],
    [false, ['agent-1']],
  )
})

t.test('all apps are decided anew when the clock is set back', async t => {
  const office = new Office()
  const app = await office.run({ instances: 1 })
  office.caretaker.backoffs.failed(app, NOW)
  office.caretaker.changed('/web')
  office.settle()
  office.nowMs -= 3_600_000
  office.settle()
  t.notOk('heldUntilMs' in office.caretaker.queue.get('/web')!)
})
