import t from 'tap'
import type { Tree } from '../../../src/services/model/app.ts'
import { putApp, removeApp, restartApp } from '../../../src/services/tree/apps.ts'
import { putGroup } from '../../../src/services/tree/groups.ts'
import { affected, plan } from '../../../src/services/tree/plan.ts'
import { revert } from '../../../src/services/tree/revert.ts'
import { at, refusal, treeOf } from './make.ts'

const app = (id: string, ...dependencies: readonly string[]): object => ({
  id,
  cmd: 'x',
  dependencies,
})
/** `Restart /a /b`, a text for each step. */
const steps = (before: Tree, after: Tree): readonly string[] =>
  plan(before, after).map(actions => {
    const kinds = new Set(actions.map(({ action }) => action.replace('Application', '')))
    return [...kinds, ...actions.map(({ app: id }) => id)].join(' ')
  })

const EMPTY = treeOf({})

t.test('apps that others depend on come first', async t => {
  const tree = treeOf({
    apps: [app('web', '/api', '/cache'), app('api', '/data'), app('cache'), app('lone')],
    groups: [{ id: 'data', apps: [app('db'), app('index', '/data/db')] }],
  })
  t.strictSame(steps(EMPTY, tree).slice(1), [
    'Scale /cache /lone /data/db',
    'Scale /data/index',
    'Scale /api',
    'Scale /web',
  ])
  t.match(steps(EMPTY, tree)[0], /^Start /)
})

t.test('the dependencies of a group bind all in it', async t => {
  const tree = treeOf({
    groups: [
      { id: 'a', dependencies: ['b'], apps: [app('x')], groups: [{ id: 'c', apps: [app('y')] }] },
      { id: 'b', apps: [app('z')] },
    ],
  })
  t.strictSame(steps(EMPTY, tree).slice(1), ['Scale /b/z', 'Scale /a/x /a/c/y'])
})

t.test('dependency cycles are rejected, also through groups', async t => {
  const circles: readonly object[] = [
    { apps: [app('a', '/b'), app('b', '/c'), app('c', '/a')] },
    { groups: [{ id: 'a', dependencies: ['/b'], apps: [app('x')] }], apps: [app('b', '/a')] },
    { groups: [{ id: 'a', apps: [app('x', '/a')] }] },
    { groups: [{ id: 'a', dependencies: ['/a/b'], groups: [{ id: 'b', apps: [app('x')] }] }] },
  ]
  for (const json of circles)
    t.strictSame(
      refusal(() => treeOf(json)),
      [422, '/dependencies'],
    )
})

t.test('each change has its action', async t => {
  const tree = treeOf({ apps: ['a', 'b', 'c', 'd'].map(id => app(id)) })
  const edits: readonly ((tree: Tree) => Tree)[] = [
    from => removeApp(from, '/a', at('v2')).tree,
    from => putApp(from, '/b', { instances: 2 }, at('v3')).tree,
    from => putApp(from, '/c', { cmd: 'y' }, at('v4')).tree,
    from => putApp(from, '/d', { cmd: 'y', instances: 0 }, at('v5')).tree,
    from => putApp(from, '/e', { cmd: 'y' }, at('v6')).tree,
  ]
  const next = edits.reduce((from, edit) => edit(from), tree)
  t.strictSame(plan(tree, next), [
    [{ action: 'StopApplication', app: '/a' }],
    [{ action: 'StartApplication', app: '/e' }],
    [
      { action: 'ScaleApplication', app: '/b' },
      { action: 'RestartApplication', app: '/c' },
      { action: 'ScaleApplication', app: '/d' },
      { action: 'ScaleApplication', app: '/e' },
    ],
  ])
  t.strictSame(steps(tree, restartApp(tree, '/a', at('v2')).tree), ['Restart /a'])
  t.strictSame(steps(tree, tree), [])
  const { before, after } = affected(tree, next)
  t.strictSame(Object.keys(before).toSorted(), ['/a', '/b', '/c', '/d', '/e'])
  t.equal(before['/e'], null)
  t.equal(after['/a'], null)
})

t.test('a rollback touches only what the deployment has changed', async t => {
  const tree = treeOf({ apps: ['a', 'b', 'c'].map(id => app(id)) })
  const json = { apps: [{ ...app('a'), cmd: 'y' }, app('c'), app('d')] }
  const next = putGroup(tree, '/', json, at('v2')).tree
  const deployment = affected(tree, next)
  const later = putApp(next, '/c', { cmd: 'z' }, at('v3')).tree
  const back = revert(later, deployment, at('v4')).tree
  t.strictSame([...back.apps.keys()].toSorted(), ['/a', '/b', '/c'])
  t.equal(back.apps.get('/c')?.cmd, 'z')
  t.match(back.apps.get('/a'), {
    cmd: 'x',
    version: 'v4',
    versionInfo: { lastConfigChangeAt: 'v1' },
  })
  t.strictSame(steps(later, back), ['Stop /d', 'Start /b', 'Restart Scale /a /b'])
})

t.test('a rollback gives an id back to the app that had it', async t => {
  const tree = treeOf({ apps: [app('a')] })
  const next = putGroup(
    tree,
    '/',
    { apps: [], groups: [{ id: 'a', apps: [app('b')] }] },
    at('v2'),
  ).tree
  const back = revert(next, affected(tree, next), at('v3')).tree
  t.strictSame([[...back.apps.keys()], [...back.groups.keys()]], [['/a'], ['/']])
})

t.test('a chain of 5,000 apps, and two large groups', async t => {
  const chain = Array.from({ length: 5000 }, (_, i) =>
    app(`a${i}`, ...(i > 0 ? [`/a${i - 1}`] : [])),
  )
  t.equal(plan(EMPTY, treeOf({ apps: chain })).length, 5001)
  const many = Array.from({ length: 2500 }, (_, i) => ({ ...app(`a${i}`), ports: [] }))
  const groups = [
    { id: 'a', apps: many, dependencies: ['/b'] },
    { id: 'b', apps: many },
  ]
  t.equal(plan(EMPTY, treeOf({ groups })).length, 3)
})
