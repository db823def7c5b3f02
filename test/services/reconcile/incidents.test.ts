// Incidents that operators of services on Mesos have reported.

import t from 'tap'
import type { App } from '../../../src/services/model/app.ts'
import type { Instance } from '../../../src/services/model/instance.ts'
import { decide } from '../../../src/services/reconcile/decide.ts'
import { Cluster } from './cluster.ts'
import { appOf, CHECKS, GOOD, ILL, instanceOf, NOW, several, V1, V2, VOLUME } from './samples.ts'

const FOUR = { instances: 4, healthChecks: CHECKS }
const healthy = { health: [GOOD, GOOD] }
const staged = { state: 'TASK_STAGING' as const, stagedAtMs: NOW }
const away = { state: 'TASK_UNREACHABLE' as const, unreachableSinceMs: NOW }

const upgrade = (app: App, instances: readonly Instance[], before = appOf(FOUR)) =>
  decide(app, instances, 'RestartApplication', NOW, { sinceMs: NOW, before })

/** Starts all that shall start, and lets it run. */
function settle(cluster: Cluster, rounds = 1): void {
  for (let round = 0; round < rounds; round++) {
    cluster.launch(10)
    for (const task of cluster.live) {
      if (task.state !== 'TASK_RUNNING') cluster.step(task, 'TASK_RUNNING')
    }
    for (const task of cluster.live) cluster.probe(task, true)
  }
}

const versions = ({ live }: Cluster): string[] => live.map(({ version }) => version).toSorted()

t.test('new instances that run but are not healthy yet replace nobody', async t => {
  const fresh = several(4, { version: V2 })
  const { kill, isDone } = upgrade(appOf(FOUR, V2), [...several(4, healthy), ...fresh])
  t.strictSame([kill, isDone], [[], false])
})

t.test('a new instance that ends before its first health check is started again', async t => {
  const cluster = new Cluster(appOf({ healthChecks: CHECKS }))
  settle(cluster)
  cluster.deploy(appOf({ healthChecks: CHECKS }, V2), 'RestartApplication')
  cluster.launch(1)
  cluster.step(cluster.live.at(-1)!, 'TASK_RUNNING')
  cluster.step(cluster.live.at(-1)!, 'TASK_FINISHED')
  t.equal(cluster.decision.start, 1)
  t.strictSame(versions(cluster), [V1])
  settle(cluster)
  t.strictSame([cluster.change, ...versions(cluster)], [null, V2])
})

t.test('an upgrade goes on in a cluster with room for one more instance', async t => {
  const cluster = new Cluster(appOf({ instances: 3 }))
  settle(cluster)
  cluster.deploy(appOf({ instances: 3 }, V2), 'RestartApplication')
  for (let round = 0; round < 3; round++) {
    t.ok(cluster.live.length <= 3)
    cluster.launch(1)
    cluster.step(cluster.live.at(-1)!, 'TASK_RUNNING')
  }
  t.strictSame([cluster.change, ...versions(cluster)], [null, V2, V2, V2])
})

t.test('the only instance of an app is replaced when its machine has died', async t => {
  const app = appOf({
    labels: { MARATHON_SINGLE_INSTANCE_APP: 'true' },
    upgradeStrategy: { minimumHealthCapacity: 0, maximumOverCapacity: 0 },
  })
  const killed = { ...away, goal: 'stop' as const, killedAtMs: NOW - 60_000 }
  t.equal(decide(app, [instanceOf(away)], null, NOW).start, 1)
  t.equal(decide(app, [instanceOf(killed)], null, NOW).start, 1)
  t.equal(
    decide({ ...app, unreachableStrategy: 'disabled' }, [instanceOf(away)], null, NOW).start,
    0,
  )
})

t.test('a deployment does not wait for kills on machines that have died', async t => {
  const killed = instanceOf({ ...away, goal: 'stop', killedAtMs: NOW })
  const fresh = instanceOf({ version: V2 })
  t.equal(upgrade(appOf({}, V2), [killed, fresh], appOf()).isDone, true)
  t.equal(decide(appOf(), [killed], 'StopApplication', NOW).isDone, true)
})

t.test('a smaller app first gives up instances that do not serve', async t => {
  const idle = [instanceOf(staged), instanceOf({ health: [GOOD, ILL] }), instanceOf(away)]
  const instances = [...several(2, healthy), ...idle]
  const app = appOf({ instances: 2, healthChecks: CHECKS, unreachableStrategy: 'disabled' })
  const { kill } = decide(app, instances, 'ScaleApplication', NOW)
  t.strictSame(new Set(kill.map(({ instance }) => instance.id)), new Set(idle.map(({ id }) => id)))
})

t.test('a rollback from a version that never started touches no old instance', async t => {
  const old = several(4, healthy)
  const broken = several(4, { ...staged, version: V2 })
  const { start, kill } = upgrade(appOf(FOUR, V1), [...old, ...broken], appOf(FOUR, V2))
  t.equal(start, 0)
  t.strictSame(
    kill.map(({ instance }) => instance.id),
    broken.map(({ id }) => id),
  )
})

t.test('old and new instances that fail together are not replaced twice', async t => {
  const cluster = new Cluster(appOf({ instances: 2 }))
  settle(cluster)
  cluster.deploy(appOf({ instances: 2 }, V2), 'RestartApplication')
  cluster.launch(2)
  for (const task of cluster.live) cluster.step(task, 'TASK_FAILED')
  t.equal(cluster.decision.start, 2)
})

t.test('apps with volumes are upgraded one by one, each instance at its data', async t => {
  const upgradeStrategy = { minimumHealthCapacity: 1, maximumOverCapacity: 0 }
  const fields = { ...VOLUME, instances: 3, upgradeStrategy }
  const cluster = new Cluster(appOf(fields))
  settle(cluster)
  const places = (): string[] => [...cluster.instances.values()].map(i => `${i.id} ${i.agentId}`)
  const before = places()
  cluster.deploy(appOf(fields, V2), 'RestartApplication')
  for (let round = 0; round < 3; round++) {
    t.equal(cluster.live.length, 2)
    settle(cluster)
  }
  t.strictSame([cluster.change, ...versions(cluster)], [null, V2, V2, V2])
  t.strictSame(places(), before)
})

t.test('an instance with volumes waits for its lost agent', async t => {
  const localVolumes = [{ containerPath: 'data', uuid: '1', persistenceId: '1' }]
  const instance = instanceOf({ ...away, localVolumes })
  const { start, expunge, waitsFor } = decide(appOf(VOLUME), [instance], null, NOW + 3_600_000)
  t.strictSame([start, expunge], [0, []])
  t.equal(waitsFor, '1 unreachable (host-1)')
})

t.test('a leader that knows no health results yet lets no instance go', async t => {
  const app = appOf(FOUR, V2)
  t.strictSame(upgrade(app, [...several(4), ...several(2, { version: V2 })]).kill, [])
  t.strictSame(decide(appOf(FOUR), several(4), null, NOW).kill, [])
})

t.test('the last step of an upgrade ends old instances only', async t => {
  const fresh = several(2, { ...healthy, version: V2 })
  const old = several(2, healthy)
  const { kill } = upgrade(appOf({ ...FOUR, instances: 2 }, V2), [...fresh, ...old])
  t.strictSame(
    kill.map(({ instance, why }) => [instance.id, why]),
    old.map(({ id }) => [id, 'old']),
  )
})

t.test('an unhealthy instance is replaced before its machine confirms the kill', async t => {
  const app = appOf({ healthChecks: CHECKS })
  const { kill, start } = decide(app, [instanceOf({ health: [GOOD, ILL] })], null, NOW)
  t.strictSame([kill.map(({ why }) => why), start], [['unhealthy'], 1])
  t.equal(kill[0]!.failure?.message, 'failed its health check: 500')
})

t.test('if all instances are unhealthy, a quarter is killed and replaced first', async t => {
  const app = appOf({ ...FOUR, instances: 12 })
  const { kill, start } = decide(app, several(12, { health: [GOOD, ILL] }), null, NOW)
  t.strictSame([kill.length, start], [3, 3])
  const fresh = several(3, { startedAtMs: NOW })
  t.strictSame(decide(app, [...several(9, { health: [GOOD, ILL] }), ...fresh], null, NOW).kill, [])
  const cured = [...several(9, { health: [GOOD, ILL] }), ...several(3, healthy)]
  t.equal(decide(app, cured, null, NOW).kill.length, 3)
})

t.test('a launch without a status is killed until that is confirmed', async t => {
  const lost = instanceOf({ ...staged, stagedAtMs: NOW - 300_000 })
  t.strictSame(decide(appOf(), [instanceOf(staged)], null, NOW).kill, [])
  const { kill, start, wakeAtMs } = decide(appOf(), [lost], null, NOW)
  t.strictSame([kill.map(({ why }) => why), start], [['late'], 1])
  t.equal(kill[0]!.failure?.message, 'not running 300 s after its launch')
  const [{ instance }] = kill as [(typeof kill)[0]]
  t.strictSame(decide(appOf(), [instance], null, wakeAtMs! - 1).kill, [])
  t.equal(decide(appOf(), [instance], null, wakeAtMs!).kill[0]?.why, 'again')
})

t.test('an app can be removed while its instances are being launched', async t => {
  const cluster = new Cluster(appOf({ instances: 3 }))
  cluster.launch(3)
  cluster.deploy(cluster.app, 'StopApplication')
  t.equal(cluster.live.length, 0)
  cluster.look()
  t.equal(cluster.change, null)
})

t.test('an upgrade that was cancelled is finished by the next deployment of the app', async t => {
  const mixed = [...several(2), ...several(2, { version: V2 })]
  const app = appOf({ instances: 4 }, V2)
  t.strictSame([decide(app, mixed, null, NOW).start, decide(app, mixed, null, NOW).kill], [0, []])
  t.equal(decide(app, mixed, 'ScaleApplication', NOW).start, 2)
})
