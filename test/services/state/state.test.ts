// What the scheduler stores, and what it knows again after a restart.

import t from 'tap'
import { ServiceState } from '../../../src/services/state/state.ts'
import type { App, Group } from '../../../src/services/model/app.ts'
import type { Failure } from '../../../src/services/model/instance.ts'
import { appOf, deploymentOf, instanceOf } from '../reconcile/samples.ts'

const FAILURE: Failure = {
  appId: '/web',
  taskId: 't',
  agentId: 'a',
  host: 'h',
  state: 'TASK_FAILED',
  message: '',
  atMs: 0,
  version: 'v1',
}

/** Each change as `table key`, with a minus if the record is removed. */
const changes = (state: ServiceState): string[] =>
  state.takeChanges().map(it => `${'value' in it ? '' : '-'}${it.table} ${it.key}`)

function plant(state: ServiceState, version: string, ...apps: readonly App[]): void {
  state.setTree({ ...state.tree, version, apps: new Map(apps.map(app => [app.id, app])) })
}

/** A version that changes the number of instances alone. */
const scaled = (app: App, version: string): App => ({ ...app, instances: 2, version })

t.test('only what has changed is stored', async t => {
  const state = new ServiceState(new Map())
  const root = { id: '/', dependencies: [], enforceRole: false, version: state.tree.version }
  t.strictSame([...state.tree.groups.values()], [root])
  const [instance, deployment, app] = [instanceOf({ id: 'i' }), deploymentOf({}, {}, []), appOf()]
  const write = () => {
    state.frameworkId = 'F'
    state.put(instance)
    state.putDeployment(deployment)
    state.removeDeployment('none')
    plant(state, 'v1', app)
  }
  write()
  t.strictSame(changes(state), [
    ...['framework id', 'instances i', 'deployments d1'],
    ...['apps /web', `versions /web ${app.version}`, 'trees v1'],
  ])
  write()
  t.strictSame(changes(state), ['trees v1'])
  state.frameworkId = undefined
  state.removeDeployment('d1')
  state.failed(FAILURE)
  t.strictSame(changes(state), [
    'former-frameworks F',
    '-framework id',
    '-deployments d1',
    'failures /web',
  ])
  plant(state, 'v2')
  t.strictSame(changes(state), ['-apps /web', '-failures /web', 'trees v2'])
  t.equal(state.failures.size, 0)
})

t.test('groups are stored when they come, and removed when they go', async t => {
  const state = new ServiceState(new Map())
  const { tree } = state
  const shop: Group = { id: '/shop', dependencies: [], enforceRole: true, version: 'v1' }
  state.setTree({ ...tree, version: 'v1', groups: new Map(tree.groups).set('/shop', shop) })
  t.strictSame(changes(state), ['groups /shop', 'trees v1'])
  state.setTree({ ...tree, version: 'v2' })
  t.strictSame(changes(state), ['-groups /shop', 'trees v2'])
  t.equal(state.pastTree('v1')?.groups.get('/shop'), shop)
  t.equal(state.pastTree('v0'), undefined)
})

t.test('the next leader knows all that was stored, in whatever order it reads it', async t => {
  const state = new ServiceState(new Map())
  const apps = ['v1', 'v2', 'v3'].map(version => appOf({}, version))
  for (const app of apps) plant(state, app.version, app)
  const root = { ...state.tree.groups.get('/')!, version: 'v4' }
  state.setTree({ ...state.tree, version: 'v4', groups: new Map([['/', root]]) })
  state.put(instanceOf({ id: 'i', version: 'v2' }))
  state.failed(FAILURE)
  const stored = state.takeChanges()
  for (const order of [stored, stored.toReversed()]) {
    const tables = new Map<string, Map<string, unknown>>()
    for (const { table, key, value } of order)
      tables.set(table, (tables.get(table) ?? new Map<string, unknown>()).set(key, value))
    const next = new ServiceState(tables)
    t.strictSame(next.tree, state.tree)
    t.strictSame(next.treeVersions, ['v4', 'v3', 'v2', 'v1'])
    t.strictSame(next.versionsOf('/web'), ['v3', 'v2', 'v1'])
    t.equal(next.definitionOf(next.instancesOf('/web').get('i')!), apps[1])
    t.strictSame([next.failures.get('/web'), next.takeChanges()], [FAILURE, []])
  }
})

t.test('an instance has the last definition with its configuration', async t => {
  const state = new ServiceState(new Map())
  const first = appOf({}, 'v1')
  const [second, third] = [scaled(first, 'v2'), appOf({}, 'v3')]
  for (const app of [first, second, third]) plant(state, app.version, app)
  const definitions = ['v1', 'v3', 'v0'].map(version => state.definitionOf(instanceOf({ version })))
  t.strictSame(definitions, [second, third, undefined])
  t.equal(state.definitionOf(instanceOf({ appId: '/none' })), undefined)
  t.strictSame(state.versionsOf('/none'), [])
})

t.test('the oldest versions are forgotten, but not those that instances run', async t => {
  const state = new ServiceState(new Map(), 3)
  const first = appOf({}, 'v1')
  state.put(instanceOf({ version: 'v1' }))
  for (const app of [first, scaled(first, 'v2'), appOf({}, 'v3')]) plant(state, app.version, app)
  t.notOk(changes(state).some(change => change.startsWith('-')))
  plant(state, 'v4', appOf({}, 'v4'))
  t.strictSame(
    changes(state).filter(change => change.startsWith('-')),
    ['-versions /web v3', '-trees v1'],
  )
  t.strictSame(state.versionsOf('/web'), ['v4', 'v2', 'v1'])
  t.strictSame(state.treeVersions, ['v4', 'v3', 'v2'])
  t.equal(state.pastTree('v3'), undefined, 'a tree is of no use without its apps')
  for (const version of ['v4', 'v5']) state.put(instanceOf({ version }))
  plant(state, 'v5', appOf({}, 'v5'))
  t.strictSame(state.versionsOf('/web'), ['v5', 'v4', 'v2', 'v1'])
})

t.test('a removed app keeps the versions to which a tree leads back', async t => {
  const state = new ServiceState(new Map(), 3)
  const kept = () => ['v1', 'v2', 'v3'].filter(version => state.version('/web', version))
  for (const version of ['v1', 'v2', 'v3']) plant(state, version, appOf({}, version))
  plant(state, 'v4', state.tree.apps.get('/web')!)
  t.strictSame(kept(), ['v1', 'v2', 'v3'])
  state.takeChanges()
  plant(state, 'v5')
  t.strictSame(changes(state), [
    ...['-apps /web', '-versions /web v1', 'trees v5', '-trees v2', '-versions /web v2'],
  ])
  plant(state, 'v6')
  t.strictSame(kept(), ['v3'])
  plant(state, 'v7')
  t.strictSame(kept(), [])
})

t.test('an app that comes again has none of the versions of the one before', async t => {
  const state = new ServiceState(new Map())
  plant(state, 'v1', appOf({}, 'v1'))
  plant(state, 'v2')
  for (const version of ['v3', 'v4']) plant(state, version, appOf({}, version))
  t.strictSame(state.versionsOf('/web'), ['v4', 'v3'])
})
