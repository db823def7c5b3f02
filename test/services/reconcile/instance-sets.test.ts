// Boundary cases of reconciliation: unreachable instances, exact deadlines, and the order of kills.

import t from 'tap'
import type { TaskStatus } from '../../../src/messages/status.ts'
import type { App } from '../../../src/services/model/app.ts'
import type { Instance } from '../../../src/services/model/instance.ts'
import { advance, keptFrom } from '../../../src/services/deployment/advance.ts'
import { Backoffs } from '../../../src/services/state/backoffs.ts'
import { upgradeCapacity } from '../../../src/services/model/capacity.ts'
import { decide } from '../../../src/services/reconcile/decide.ts'
import type { Change, Decision, DecisionInputs } from '../../../src/services/model/decision.ts'
import { stopOrphans } from '../../../src/services/reconcile/orphans.ts'
import { afterResult, applyCheckResult, wasHealthy } from '../../../src/services/model/health.ts'
import { applyStatus } from '../../../src/services/reconcile/status.ts'
import { take, killOrder } from '../../../src/services/model/kill-order.ts'
import {
  appOf,
  CHECK,
  deploymentOf,
  GOOD,
  ILL,
  instanceOf,
  NOW,
  several,
  statusOf,
  V2,
  VOLUME,
} from './samples.ts'

const PATIENT = { unreachableStrategy: { inactiveAfterSeconds: 60, expungeAfterSeconds: 600 } }
const NO_ROOM = { upgradeStrategy: { minimumHealthCapacity: 0, maximumOverCapacity: 0 } }
const away = (ms = 0) => ({ state: 'TASK_UNREACHABLE', unreachableSinceMs: NOW - ms }) as const
const ending = { goal: 'stop', killedAtMs: NOW } as const
const localVolumes = [{ containerPath: 'data', uuid: '1', persistenceId: '1' }]

const decided = (
  app: App,
  all: readonly Partial<Instance>[],
  change: Change = null,
  facts?: DecisionInputs,
) =>
  decide(
    app,
    all.map((it, i) => instanceOf({ id: `${i}`, ...it })),
    change,
    NOW,
    facts,
  )
const kills = ({ kill }: Decision): string =>
  kill.map(({ instance, why }) => `${instance.id} ${why}`).join()

t.test('an app in its desired state needs no action', async t => {
  const nothing = {
    start: 0,
    replicas: [],
    kill: [],
    expunge: [],
    forget: [],
    isDone: true,
    waitsFor: '',
  }
  t.strictSame(decided(appOf(), [{}], null, { backoffUntilMs: NOW + 1 }), nothing)
  t.strictSame(decided(appOf(), [], 'StartApplication'), nothing)
  t.equal(decided(appOf(), []).isDone, false)
})

t.test(
  'an instance that is to end keeps its place for as long as its agent may be back',
  async t => {
    const app = appOf({ ...PATIENT, ...NO_ROOM })
    t.match(decided(app, [{ ...ending, ...away(59_999) }]), {
      start: 0,
      wakeAtMs: NOW + 1,
      waitsFor: /^1 unreachable \(host-1\)$/,
    })
    t.match(decided(app, [{ ...ending, ...away(60_000) }]), { start: 1, wakeAtMs: undefined })
    t.match(decided(app, [{ ...away(), goal: 'expunge' }]), { start: 1, expunge: { length: 0 } })
    t.match(decided(app, [{ state: 'TASK_KILLING' }]), { start: 0, waitsFor: '1 being killed' })
    const back = decided(app, [{ goal: 'expunge', killedAtMs: NOW - 10_000 }])
    t.match(back, {
      kill: [{ why: 'again', instance: { goal: 'expunge' } }],
      wakeAtMs: NOW + 10_000,
    })
    t.equal(decided(app, [ending]).wakeAtMs, NOW + 10_000)
  },
)

t.test('an app with data waits for a lost agent, whatever its strategy says', async t => {
  const { container } = VOLUME
  t.match(decided(appOf({ container: container! }), [away(1e9)]), {
    start: 0,
    expunge: { length: 0 },
  })
})

t.test('a removed app does not wait for unreachable instances', async t => {
  const all = [
    away(),
    away(60_000),
    { ...ending, ...away() },
    { ...away(), goal: 'expunge' as const },
  ]
  const decision = decided(appOf(PATIENT, V2), all, 'StopApplication')
  t.strictSame(
    [decision.expunge.map(({ id }) => id), decision.isDone, decision.waitsFor],
    [['0', '1', '2'], true, ''],
  )
  t.notOk(decided(appOf(), [{}], 'StopApplication').kill[0]?.instance.wipe)
})

t.test('a launch is given up at its deadline, and is to blame', async t => {
  const staged = (ms: number) => [{ state: 'TASK_STARTING', stagedAtMs: NOW - ms } as const]
  t.match(decided(appOf(), staged(299_999)), { kill: { length: 0 }, wakeAtMs: NOW + 1 })
  t.match(decided(appOf(NO_ROOM), staged(300_000)), {
    start: 0,
    kill: [{ why: 'late', failure: { message: 'not running 300 s after its launch' } }],
  })
  t.notOk('failure' in decided(appOf({ instances: 0 }), [{}]).kill[0]!)
  const held = { backoffUntilMs: NOW + 5 }
  t.equal(decided(appOf({ instances: 2 }), staged(299_999), null, held).wakeAtMs, NOW + 1)
  t.equal(decided(appOf(VOLUME), [{ goal: 'rest' }], null, held).wakeAtMs, NOW + 5)
})

t.test(
  'an instance without checks replaces an old one when it has run for long enough',
  async t => {
    const upgrade = (ms: number, fields: Partial<App> = {}, old = [{}]) => {
      const fresh = { version: V2, startedAtMs: NOW - ms, health: [GOOD] }
      const facts = { minReadyMs: 10_000, before: appOf() }
      return decided(appOf(fields, V2), [...old, fresh], 'RestartApplication', facts)
    }
    t.strictSame([kills(upgrade(9_999)), upgrade(9_999).wakeAtMs], ['', NOW + 1])
    t.equal(kills(upgrade(10_000)), '0 old')
    t.strictSame([upgrade(9_999, {}, []).isDone, upgrade(10_000, {}, []).isDone], [false, true])
  },
)

t.test('an instance that moves is replaced like one of another version', async t => {
  t.equal(kills(decided(appOf(), [{ moves: true }, {}], 'RestartApplication')), '0 old')
  const decision = decided(appOf({}, V2), [{ version: V2 }, ending], 'RestartApplication')
  t.equal(decision.isDone, false)
})

t.test('at most a quarter of the instances are killed as unhealthy at a time', async t => {
  const app = appOf({ instances: 8, healthChecks: [CHECK] })
  const count = (ill: number, well: number, more: readonly Instance[] = [], of = app) =>
    decide(
      of,
      [...several(ill, { health: [ILL] }), ...several(well, { health: [GOOD] }), ...more],
      null,
      NOW,
    ).kill.filter(({ why }) => why === 'unhealthy').length
  t.strictSame([count(8, 0), count(4, 3), count(4, 2)], [2, 1, 0])
  t.equal(count(4, 4, several(1)), 1, 'a replacement is missing until it is healthy')
  t.equal(count(4, 4, several(1), appOf({ instances: 8, healthChecks: [CHECK] }, V2)), 1)
  const never = { alive: false, consecutiveFailures: 4 }
  t.match(decided(app, [{ health: [never] }]).kill, [
    { failure: { message: /^failed its health check$/ } },
  ])
  t.equal(
    kills(decided({ ...app, ...PATIENT, instances: 1 }, [{ ...away(), health: [never] }])),
    '',
  )
})

t.test('the least useful instances go first', async t => {
  const { startedAtMs: _, ...unstarted } = instanceOf({ version: V2, state: 'TASK_STAGING' })
  const order = [
    instanceOf({ ...away(), version: V2 }),
    { ...unstarted, id: 'late', stagedAtMs: NOW },
    { ...unstarted, id: 'early' },
    instanceOf({ state: 'TASK_STARTING', startedAtMs: 0 }),
    instanceOf({ startedAtMs: 0 }),
    instanceOf({ version: V2, startedAtMs: 1 }),
    instanceOf({ health: [GOOD], startedAtMs: 2 }),
    instanceOf({ health: [GOOD], version: V2, startedAtMs: 3 }),
  ]
  const serves = ({ health }: Instance) => health.length > 0
  t.strictSame(killOrder(appOf({}, V2), order.toReversed(), serves), order)
  t.strictSame(take(order.toReversed(), 2, 1, serves), [order[7], order[5]])
})

t.test('an app on every agent is upgraded in its places', async t => {
  const app = appOf({ instances: 3, labels: { MARATHON_ON_EVERY_AGENT: 'true' } })
  t.strictSame(upgradeCapacity(app), { minHealthy: 2, maxTotal: 3 })
  t.strictSame(upgradeCapacity(appOf({ ...VOLUME, instances: 4 })), { minHealthy: 2, maxTotal: 4 })
})

t.test('waitsFor names three hosts, and versions only in an upgrade', async t => {
  const lost = ['a', 'b', 'c'].map(host => ({ ...away(), host }))
  t.equal(
    decided(appOf({ ...PATIENT, instances: 3 }, V2), lost).waitsFor,
    '3 unreachable (a, b, c)',
  )
})

t.test('instances of an app that is gone are killed when they are due', async t => {
  const [soon, later] = [5_000, 1_000].map(ms => instanceOf({ goal: 'stop', killedAtMs: NOW - ms }))
  const lost = instanceOf({ ...ending, ...away() })
  t.strictSame(stopOrphans([soon!, later!, lost], NOW), {
    put: [],
    kill: [],
    forget: [],
    wakeAtMs: NOW + 5_000,
  })
  const due = [instanceOf({ killedAtMs: NOW }), instanceOf({ goal: 'stop' })]
  t.equal(stopOrphans(due, NOW).kill.length, 2)
})

t.test('a status update changes only the fields that it has', async t => {
  const { startedAtMs: _, ...staged } = instanceOf({ state: 'TASK_STAGING' })
  const after = (instance: Instance, state: TaskStatus['state'], more: Partial<TaskStatus> = {}) =>
    applyStatus(instance, statusOf(instance, state, more), NOW)
  const quiet = (instance: Instance) => ({ instance, kill: false })
  t.strictSame(after(staged, 'TASK_STARTING'), quiet({ ...staged, state: 'TASK_STARTING' }))
  const lost = quiet({ ...staged, ...away() })
  t.strictSame(after(staged, 'TASK_LOST', { reason: 'REASON_AGENT_DISCONNECTED' }), lost)
  const unreachable_time = { nanoseconds: (NOW + 5_000) * 1e6 }
  t.strictSame(after(staged, 'TASK_UNREACHABLE', { unreachable_time }), lost)
  const resting = instanceOf({ goal: 'rest' })
  t.strictSame(after(resting, 'TASK_UNREACHABLE'), quiet(resting))
  t.strictSame(applyStatus(staged, statusOf(resting, 'TASK_UNREACHABLE'), NOW), quiet(staged))
  const ipAddresses = [{ ipAddress: 'a', protocol: 'IPv4' }]
  const resident = { ...staged, localVolumes }
  t.strictSame(
    after({ ...resident, ipAddresses, startedAtMs: 1, health: [GOOD] }, 'TASK_KILLED'),
    quiet({ ...resident, state: 'TASK_KILLED', goal: 'rest' }),
  )
  t.strictSame(after(staged, 'TASK_STAGING', { healthy: false }).instance?.health, [
    { alive: false, consecutiveFailures: 1, lastFailureMs: NOW },
  ])
})

t.test('addresses are replaced when one of them changes, and kept when none is told', async t => {
  const address = (ipAddress: string, protocol = 'IPv4') => ({ ipAddress, protocol })
  const instance = instanceOf({ ipAddresses: [address('a'), address('b')] })
  const after = (...ip_addresses: readonly { ip_address?: string; protocol?: 'IPv6' }[]) => {
    const container_status = { network_infos: [{}, { ip_addresses: [...ip_addresses] }] }
    return applyStatus(instance, statusOf(instance, 'TASK_RUNNING', { container_status }), NOW)
      .instance?.ipAddresses
  }
  t.equal(after({}), instance.ipAddresses)
  t.strictSame(after({ ip_address: 'a' }), [address('a')])
  t.strictSame(after({ ip_address: 'a' }, { ip_address: 'c', protocol: 'IPv6' }), [
    address('a'),
    address('c', 'IPv6'),
  ])
})

t.test('a result keeps the times and the cause of earlier ones', async t => {
  t.strictSame(afterResult(ILL, { alive: true }, 5), {
    ...GOOD,
    lastSuccessMs: 5,
    lastFailureCause: '500',
  })
  t.equal(afterResult(ILL, { alive: false }, 5).lastFailureCause, '500')
  const app = appOf({ healthChecks: [CHECK] })
  const young = instanceOf({ startedAtMs: NOW })
  t.equal(
    applyCheckResult(app, young, 0, { alive: false }, NOW + 299_999).health[0]?.consecutiveFailures,
    0,
  )
  const two = appOf({ healthChecks: [CHECK, CHECK] })
  t.strictSame(
    [[ILL, GOOD], [GOOD]].map(health => wasHealthy(two, instanceOf({ health }))),
    [true, false],
  )
  t.equal(wasHealthy(appOf(), instanceOf(away())), false)
})

t.test('a delay is forgotten at the very end of the quiet time', async t => {
  const app = appOf({ backoffSeconds: 1, backoffFactor: 2, maxLaunchDelaySeconds: 10 })
  const second = (afterMs: number) => {
    const backoffs = new Backoffs()
    for (const ms of [0, afterMs]) backoffs.failed(app, ms)
    return backoffs.until(app, afterMs)! - afterMs
  }
  t.strictSame([second(10_999), second(11_000)], [2_000, 1_000])
})

t.test('a deployment that replaces another one keeps apps to which that has not come', async t => {
  const [a, b, c] = ['/a', '/b', '/c'].map(id => appOf({ id }))
  const steps = ['/a', '/b', '/c'].map(app => [{ action: 'RestartApplication', app } as const])
  const replaced = deploymentOf({ '/a': a!, '/b': b!, '/c': c! }, {}, steps, {
    kept: { '/c': null },
  })
  t.strictSame(keptFrom([replaced], ['/a', '/b', '/c', '/d']), { kept: { '/b': b, '/c': null } })
  t.strictSame(keptFrom([replaced], ['/a', '/d']), {})
})

t.test('only apps that are not done can run out of time, also those that go', async t => {
  const [done, gone] = [appOf({ id: '/done', instances: 0 }), appOf()]
  const actions = [
    { action: 'ScaleApplication', app: '/done' },
    { action: 'StopApplication', app: '/web' },
  ] as const
  const deployment = deploymentOf({ '/web': gone }, { '/done': done, '/web': null }, [actions], {
    kept: { '/web': null },
  })
  const { reason } = advance(
    deployment,
    ({ app, change }) => decided(app, app === gone ? [{}] : [], change),
    NOW + 1_000,
    { timeoutMs: 1_000 },
  )
  t.equal(reason, '/web is not done after 1 s: 1 being killed')
})

t.test('an upgrade is not done while an old instance has to stay', async t => {
  const fresh = { version: V2, health: [{ ...ILL, consecutiveFailures: 1 }] }
  const app = appOf({ healthChecks: [CHECK] }, V2)
  const decision = decided(app, [{}, fresh], 'RestartApplication', { before: appOf() })
  t.strictSame([kills(decision), decision.isDone], ['', false])
})

t.test('an even spread does not cost an instance that has to serve', async t => {
  const rank = (_: App, all: readonly Instance[]) => all.toReversed()
  const app = appOf({ healthChecks: [CHECK] })
  t.equal(kills(decided(app, [{ health: [GOOD] }, {}], null, { rank })), '1 surplus')
})
