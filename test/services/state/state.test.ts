// What the scheduler stores, and what it knows again after a restart.

import t from 'tap'
import { ServiceState } from '../../../src/services/state/state.ts'
import type { App, Group } from '../../../src/services/model/app.ts'
import type { Failure } from '../../../src/services/model/instance.ts'
import { appOf, deploymentOf, instanceOf } from '../reconcile/samples.ts'

const FAILURE: Failure = {
  ...{ appId: '/web', taskId: 't', agentId: 'a', host: 'h' },
  ...{ state: 'TASK_FAILED', message: '', atMs: 0, version: 'v1' },
}

/** Each change as `table key`, with a minus if the record is removed. */
const changes = (books: ServiceState): string[] =>
  books.takeChanges().map(it => `${'value' in it ? '' : '-'}${it.table} ${it.key}`)

function plant(books: ServiceState, version: string, ...apps: readonly App[]): void {
  books.plant({ ...books.tree, version, apps: new Map(apps.map(app => [app.id, app])) })
}

/** A version that changes the number of instances alone. */
const scaled = (app: App, version: string): App => ({ ...app, instances: 2, version })

t.test('only what has changed is stored', async t => {
  const books = new ServiceState(new Map())
  const root = { id: '/', dependencies: [], enforceRole: false, version: books.tree.version }
  t.strictSame([...books.tree.groups.values()], [root])
  const [instance, deployment, app] = [instanceOf({ id: 'i' }), deploymentOf({}, {}, []), appOf()]
  const write = () => {
    books.frameworkId = 'F'
    books.put(instance)
    books.putDeployment(deployment)
    books.removeDeployment('none')
    plant(books, 'v1', app)
  }
  write()
  t.strictSame(changes(books), [
    ...['framework id', 'instances i', 'deployments d1'],
    ...['apps /web', `versions /web ${app.version}`, 'trees v1'],
  ])
  write()
  t.strictSame(changes(books), ['trees v1'])
  books.frameworkId = undefined
  books.removeDeployment('d1')
  books.failed(FAILURE)
  t.strictSame(changes(books), ['-framework id', '-deployments d1', 'failures /web'])
  plant(books, 'v2')
  t.strictSame(changes(books), ['-apps /web', '-failures /web', 'trees v2'])
  t.equal(books.failures.size, 0)
})

t.test('groups are stored when they come, and removed when they go', async t => {
  const books = new ServiceState(new Map())
  const { tree } = books
  const shop: Group = { id: '/shop', dependencies: [], enforceRole: true, version: 'v1' }
  books.plant({ ...tree, version: 'v1', groups: new Map(tree.groups).set('/shop', shop) })
  t.strictSame(changes(books), ['groups /shop', 'trees v1'])
  books.plant({ ...tree, version: 'v2' })
  t.strictSame(changes(books), ['-groups /shop', 'trees v2'])
  t.equal(books.pastTree('v1')?.groups.get('/shop'), shop)
  t.equal(books.pastTree('v0'), undefined)
})

t.test('the next leader knows all that was stored, in whatever order it reads it', async t => {
  const books = new ServiceState(new Map())
  const apps = ['v1', 'v2', 'v3'].map(version => appOf({}, version))
  for (const app of apps) plant(books, app.version, app)
  const root = { ...books.tree.groups.get('/')!, version: 'v4' }
  books.plant({ ...books.tree, version: 'v4', groups: new Map([['/', root]]) })
  books.put(instanceOf({ id: 'i', version: 'v2' }))
  books.failed(FAILURE)
  const stored = books.takeChanges()
  for (const order of [stored, stored.toReversed()]) {
    const tables = new Map<string, Map<string, unknown>>()
    for (const { table, key, value } of order)
      tables.set(table, (tables.get(table) ?? new Map<string, unknown>()).set(key, value))
    const next = new ServiceState(tables)
    t.strictSame(next.tree, books.tree)
    t.strictSame(next.treeVersions, ['v4', 'v3', 'v2', 'v1'])
    t.strictSame(next.versionsOf('/web'), ['v3', 'v2', 'v1'])
    t.equal(next.definitionOf(next.instancesOf('/web').get('i')!), apps[1])
    t.strictSame([next.failures.get('/web'), next.takeChanges()], [FAILURE, []])
  }
})

t.test('an instance has the last definition with its configuration', async t => {
  const books = new ServiceState(new Map())
  const first = appOf({}, 'v1')
  const [second, third] = [scaled(first, 'v2'), appOf({}, 'v3')]
  for (const app of [first, second, third]) plant(books, app.version, app)
  const definitions = ['v1', 'v3', 'v0'].map(version => books.definitionOf(instanceOf({ version })))
  t.strictSame(definitions, [second, third, undefined])
  t.equal(books.definitionOf(instanceOf({ appId: '/none' })), undefined)
  t.strictSame(books.versionsOf('/none'), [])
})

t.test('the oldest versions are forgotten, but not those that instances run', async t => {
  const books = new ServiceState(new Map(), 3)
  const first = appOf({}, 'v1')
  books.put(instanceOf({ version: 'v1' }))
  for (const app of [first, scaled(first, 'v2'), appOf({}, 'v3')]) plant(books, app.version, app)
  t.notOk(changes(books).some(change => change.startsWith('-')))
  plant(books, 'v4', appOf({}, 'v4'))
  t.strictSame(
    changes(books).filter(change => change.startsWith('-')),
    ['-versions /web v3', '-trees v1'],
  )
  t.strictSame(books.versionsOf('/web'), ['v4', 'v2', 'v1'])
  t.strictSame(books.treeVersions, ['v4', 'v3', 'v2'])
  t.equal(books.pastTree('v3'), undefined, 'a tree is of no use without its apps')
  for (const version of ['v4', 'v5']) books.put(instanceOf({ version }))
  plant(books, 'v5', appOf({}, 'v5'))
  t.strictSame(books.versionsOf('/web'), ['v5', 'v4', 'v2', 'v1'])
})

t.test('a removed app keeps the versions to which a tree leads back', async t => {
  const books = new ServiceState(new Map(), 3)
  const kept = () => ['v1', 'v2', 'v3'].filter(version => books.version('/web', version))
  for (const version of ['v1', 'v2', 'v3']) plant(books, version, appOf({}, version))
  plant(books, 'v4', books.tree.apps.get('/web')!)
  t.strictSame(kept(), ['v1', 'v2', 'v3'])
  books.takeChanges()
  plant(books, 'v5')
  t.strictSame(changes(books), [
    ...['-apps /web', '-versions /web v1', 'trees v5', '-trees v2', '-versions /web v2'],
  ])
  plant(books, 'v6')
  t.strictSame(kept(), ['v3'])
  plant(books, 'v7')
  t.strictSame(kept(), [])
})

t.test('an agent is noted if an instance leaves volumes there', async t => {
  const books = new ServiceState(new Map())
  const localVolumes = [{ containerPath: 'data', uuid: 'u', persistenceId: 'p' }]
  const [plain, resident] = [instanceOf(), instanceOf({ agentId: 'disk', localVolumes })]
  for (const instance of [plain, resident]) books.put(instance)
  books.remove(plain)
  t.strictSame([...books.instancesOf('/web').values()], [resident])
  books.remove(resident)
  t.strictSame([[...books.abandoned], books.instances.size], [['disk'], 0])
})

t.test('an app that comes again has none of the versions of the one before', async t => {
  const books = new ServiceState(new Map())
  plant(books, 'v1', appOf({}, 'v1'))
  plant(books, 'v2')
  for (const version of ['v3', 'v4']) plant(books, version, appOf({}, version))
  t.strictSame(books.versionsOf('/web'), ['v4', 'v3'])
})
