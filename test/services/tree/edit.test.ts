// Less common edits of the tree: rollbacks, group versions, ports and error messages.

import t from 'tap'
import { RequestError } from '../../../src/services/definition/request-error.ts'
import { readApp } from '../../../src/services/definition/read.ts'
import { servicePorts } from '../../../src/services/definition/show.ts'
import type { Tree } from '../../../src/services/model/app.ts'
import { addApp, putApp, putApps, scaleApps } from '../../../src/services/tree/apps.ts'
import { dependencyProblem } from '../../../src/services/tree/dependencies.ts'
import { difference } from '../../../src/services/tree/difference.ts'
import { patchGroup, putGroup } from '../../../src/services/tree/groups.ts'
import { affected, plan } from '../../../src/services/tree/plan.ts'
import { revert } from '../../../src/services/tree/revert.ts'
import { labelSelector } from '../../../src/services/tree/select.ts'
import { showGroup } from '../../../src/services/tree/show.ts'
import { upgradeProblem } from '../../../src/services/tree/upgrade-feasibility.ts'
import type { Change } from '../../../src/services/tree/change.ts'
import { at, treeOf } from './make.ts'

const app = (id: string, others: object = {}): object => ({ id, cmd: 'x', ...others })
const draft = (fields: object) => readApp(app('a', fields), { role: 'data' }).app
const EMPTY = treeOf({})
const bridged = (...portMappings: object[]) => ({
  networks: [{ mode: 'container/bridge' }],
  container: { type: 'MESOS', portMappings },
})
const DATA = { type: 'MESOS', volumes: [{ containerPath: 'a', persistent: { size: 1 } }] }

/** Why a change is refused: each place with its mistakes, or else the message. */
function why(change: () => unknown): string {
  try {
    change()
  } catch (error) {
    if (!(error instanceof RequestError)) throw error
    return (
      error.details?.map(({ path, errors }) => `${path} ${errors.join()}`).join('\n') ??
      error.message
    )
  }
  return 'accepted'
}

const warned = ({ warnings }: Change): string[] => warnings.map(({ path }) => path)
const versions = ({ groups }: Tree) =>
  Object.fromEntries([...groups].map(([id, { version }]) => [id, version]))

t.test('a change gives a new version to the groups around it, and to no others', async t => {
  const tree = treeOf({
    groups: [
      { id: 'a', dependencies: ['/b'], enforceRole: true, groups: [{ id: 'c' }] },
      { id: 'b' },
    ],
  })
  const next = addApp(tree, app('/a/d/web'), at('v2')).tree
  t.strictSame(versions(next), { '/': 'v2', '/a': 'v2', '/a/c': 'v1', '/a/d': 'v2', '/b': 'v1' })
  t.match(next.groups.get('/a'), { dependencies: ['/b'], enforceRole: true })
  t.strictSame(next.groups.get('/a/d'), {
    id: '/a/d',
    dependencies: [],
    enforceRole: false,
    version: 'v2',
  })
  const patched = (fields: object) => patchGroup(tree, '/a', fields, at('v2')).tree.groups.get('/a')
  t.match(patched({ dependencies: [] }), { dependencies: { length: 0 }, enforceRole: true })
  t.match(patched({ enforceRole: false }), { dependencies: ['/b'], enforceRole: false })
  t.equal(putGroup(tree, '/', { groups: [] }, at('v2')).tree.groups.get('/')?.version, 'v2')
})

t.test('only a change of instances or of their configuration counts as a scaling', async t => {
  const { tree } = putApp(treeOf({ apps: [app('a')] }), '/a', { labels: { a: 'b' } }, at('v2'))
  t.strictSame(tree.apps.get('/a')?.versionInfo, { lastScalingAt: 'v1', lastConfigChangeAt: 'v1' })
})

t.test('an app on every agent has one instance, or none', async t => {
  const labels = { MARATHON_ON_EVERY_AGENT: 'true' }
  const results = [0, 1, 2].map(instances => {
    const change = addApp(EMPTY, app('a', { labels, instances }), at('v2'))
    return [change.tree.apps.get('/a')?.instances, ...warned(change)]
  })
  t.strictSame(results, [[0], [1], [1, '/instances']])
})

t.test('warnings name their place in the request', async t => {
  const odd = app('a', { odd: 1 })
  t.strictSame(warned(putApp(EMPTY, '/a', odd, at('v2'))), ['/odd'])
  t.strictSame(warned(putApps(EMPTY, [odd], at('v2'))), ['/(0)/odd'])
  const group = { odd: 1, groups: [{ id: 'g', apps: [odd], odd: 1 }] }
  t.strictSame(warned(putGroup(EMPTY, '/', group, at('v2'))), [
    ...['/odd', '/groups(0)/odd', '/groups(0)/apps(0)/odd'],
  ])
  const taken = treeOf({ apps: [app('a'), app('b', { ports: [80] })] })
  const shared = putApps(taken, [{ id: 'a', ports: [80] }], at('v2'))
  t.match(shared.warnings, { length: 1, 0: { path: '/(0)', message: /80, as \/b/ } })
  t.strictSame(warned(putApp(taken, '/a', { ports: [80] }, at('v2'))), ['/'])
  t.strictSame(warned(addApp(shared.tree, app('c', { dependencies: ['/a'] }), at('v3'))), [])
  const both = bridged({ servicePort: 53 }, { servicePort: 53, protocol: 'udp' })
  t.strictSame(warned(addApp(EMPTY, app('a', both), at('v2'))), [])
})

t.test('refusals say what is wrong', async t => {
  const single = { labels: { MARATHON_SINGLE_INSTANCE_APP: 'true' } }
  const tree = treeOf({ apps: [app('a', single)], groups: [{ id: 'g' }] })
  const terms = at('v2')
  const group =
    (json: unknown, path = '/g') =>
    () =>
      putGroup(tree, path, json, terms)
  const version = 'v'.repeat(99)
  const cases: readonly (readonly [() => unknown, RegExp])[] = [
    [() => addApp(tree, app('a'), terms), /^An app with the id \/a already exists/],
    [() => addApp(tree, app('g'), terms), /^A group with the id \/g already exists/],
    [() => addApp(tree, null, terms), /^\/ must be an object, not null$/],
    [() => putApp(tree, '/b', null, terms), /^\/ must be an object, not null$/],
    [() => putApp(tree, '/b', [], terms), /^\/ must be an object, not a list$/],
    [() => putApp(tree, '/b', 'b', terms), /^\/ must be an object, not "b"$/],
    [() => putApp(tree, '/b', app(' '), terms), /^accepted$/],
    [() => putApp(tree, '/b', app('c'), terms), /^\/id must be \/b or absent, as in the path$/],
    [() => putApp(tree, '/a', { version }, terms), /no stored version v{60}$/],
    [() => putApps(tree, 5, terms), /^\/ must be a list of apps/],
    [() => putApps(tree, [null], terms), /^\/\(0\)\/id must name the app/],
    [() => putApps(tree, [app('/a/b')], terms), /^\/\(0\)\/id .* \/a is an app, not a group$/],
    [() => scaleApps(tree, new Map([['/a', 2]]), terms), /^\/instances must be 1 or 0, not 2/],
    [group({ version }), /no stored version v{60}$/],
    [group({}, '/G'), /^\/id may have only lower-case/],
    [group({ id: '/g', scaleBy: 2 }), /^accepted$/],
    [group({ version, apps: [], groups: [] }), /^\/version .* omit it, or omit apps, groups$/],
    [group({ enforceRole: true }, '/'), /^\/enforceRole must be absent/],
    [group({ apps: [null] }), /^\/apps\(0\)\/id must name a member of the group$/],
    [group({ apps: [app('B')] }), /^\/apps\(0\)\/id may have only lower-case/],
    [group({ groups: [{ id: 'a/b' }] }), /^\/groups\(0\)\/id must be in \/g, not in \/g\/a/],
    [group({ groups: [{ id: 'a' }, { id: 'a' }] }), /^\/groups\(1\)\/id must be unique/],
    [group({ dependencies: ['/g'], apps: [app('a')] }), /^\/dependencies must not form a cycle/],
  ]
  for (const [change, message] of cases) t.match(why(change), message)
})

t.test('a cycle is reported with at most ten members', async t => {
  const ring = (size: number): Tree => {
    const ids = Array.from({ length: size }, (_, i) => `/${i}`)
    const tree = treeOf({ apps: ['/first', ...ids].map(id => app(id)) })
    const next = (id: string) => ids[(ids.indexOf(id) + 1) % size]!
    const apps = [...tree.apps].map(
      ([id, one]) => [id, { ...one, dependencies: [next(id)] }] as const,
    )
    return { ...tree, apps: new Map(apps) }
  }
  t.equal(dependencyProblem(ring(2)), 'must not form a cycle: /0 → /1 → /0')
  t.match(dependencyProblem(ring(10)), /\/8 → \/9 → \/0$/)
  t.match(dependencyProblem(ring(12)), /\/8 → \/9 → … → \/0$/)
  t.equal(
    why(() => plan(EMPTY, ring(2))),
    '/dependencies must not form a cycle: /0 → /1',
  )
  const tree = treeOf({ groups: [{ id: 'g', apps: [app('a')] }] })
  t.equal(
    why(() => patchGroup(tree, '/g', { dependencies: ['/g'] }, at('v2'))),
    '/dependencies must not form a cycle: /g/a → /g → /g/a',
  )
})

t.test('a rollback restores what has changed, and nothing else', async t => {
  const first = treeOf({
    apps: [app('same'), app('a')],
    groups: [{ id: 'g', apps: [app('b')] }, { id: 'h' }],
  })
  const past = { app: () => undefined, tree: () => first }
  const back = (tree: Tree, id: string) =>
    putGroup(tree, id, { version: 'v1' }, at('v3', { past })).tree
  const second = putGroup(
    first,
    '/',
    {
      apps: [app('same'), app('new')],
      groups: [{ id: 'g' }, { id: 'i' }],
    },
    at('v2'),
  ).tree
  const whole = back(second, '/')
  t.strictSame([...whole.groups.keys()].toSorted(), ['/', '/g', '/h'])
  t.strictSame([...whole.apps.keys()].toSorted(), ['/a', '/g/b', '/same'])
  t.equal(whole.apps.get('/same'), first.apps.get('/same'))
  t.strictSame(whole.apps.get('/a')?.versionInfo, { lastScalingAt: 'v3', lastConfigChangeAt: 'v1' })
  t.equal(back(second, '/g'), second)
  t.match(
    why(() => back(second, '/i')),
    /no stored version/,
  )

  const inside = addApp(second, app('/a/inner'), at('v3')).tree
  const reverted = revert(inside, affected(first, inside), at('v4')).tree
  t.strictSame([reverted.apps.has('/a'), reverted.groups.has('/a')], [true, false])
  t.match(
    why(() => revert(inside, affected(first, second), at('v4'))),
    /\/a is a group, not an app/,
  )
})

t.test('a rollback is accepted where the same upgrade would be rejected', async t => {
  const unique = { constraints: [['hostname', 'UNIQUE']] }
  const first = treeOf({ apps: [app('a', unique)] })
  const change = putApp(first, '/a', { cmd: 'y' }, at('v2'))
  t.equal(change.needsAgents, true)
  t.equal(putApp(first, '/a', { cmd: 'y' }, at('v2', { agents: () => 5 })).needsAgents, false)
  t.equal(putApp(first, '/a', { constraints: [] }, at('v2')).needsAgents, false)
  t.strictSame(warned(putApp(first, '/a', {}, at('v2', { agents: () => 1 }))), [])
  t.strictSame(
    warned(revert(change.tree, affected(first, change.tree), at('v3', { agents: () => 1 }))),
    [],
  )
})

t.test('an upgrade is stuck if no agent can have two instances, and none is free', async t => {
  const on = (...constraints: string[][]) => ({ constraints })
  const unique = ['hostname', 'UNIQUE']
  const cases: readonly (readonly [object, number, RegExp?])[] = [
    [on(['@hostname', 'MAX_PER', '1']), 1, /with @hostname MAX_PER, .* on 1 agents/],
    [{ ...on(unique), instances: 5 }, 3, /^must be 0.4 or less, not 1: /],
    [{ ...on(unique), instances: 4, upgradeStrategy: { minimumHealthCapacity: 0.5 } }, 3],
    [bridged({}, { hostPort: 80 }), 1, /with host port 80,/],
    [on(unique, ['hostname', 'CLUSTER']), 9, /on the one agent that CLUSTER allows/],
    [on(unique, ['rack', 'IS', 'a'], ['hostname', 'LIKE', 'a']), 9],
    [on(['hostname', 'MAX_PER', '2'], ['hostname', 'GROUP_BY', '1'], ['rack', 'UNIQUE']), 1],
    [{ ports: [80] }, 1],
    [{ ...on(unique), instances: 0 }, 0],
    [{ ...on(unique), container: DATA }, 1],
    [{ ...on(unique), labels: { MARATHON_ON_EVERY_AGENT: 'true' } }, 1],
  ]
  for (const [fields, agents, message = /^fine$/] of cases)
    t.match(upgradeProblem(draft(fields), agents) ?? 'fine', message, JSON.stringify(fields))
})

t.test('apps with external volumes of other names do not get in each other’s way', async t => {
  const terms = { features: new Set(['external_volumes'] as const) }
  const using = (name: string) => ({
    container: {
      type: 'MESOS',
      volumes: [
        { containerPath: 'a', hostPath: '/a' },
        { containerPath: 'b', external: { provider: 'csi', name } },
      ],
    },
  })
  t.equal(treeOf({ apps: [app('a', using('a')), app('b', using('b'))] }, terms).apps.size, 2)
})

t.test('labels restart instances that read them, wherever they do', async t => {
  const reads = '$MARATHON_APP_LABEL_A'
  const readers = [
    { cmd: '', args: [reads] },
    { env: { A: reads } },
    { healthChecks: [{}, { command: { value: reads } }] },
  ]
  for (const fields of readers)
    t.equal(difference(draft(fields), draft({ ...fields, labels: { a: 'b' } })), 'restart')
  t.equal(difference(draft({}), draft({ instances: 2, user: 'me' })), 'restart')
  t.equal(difference(draft({ user: 'me' }), draft({})), 'restart')
})

t.test('a port keeps its number in its place, or takes one that the app has to spare', async t => {
  const tree = treeOf({ apps: [app('a', { ports: [1, 2, 3] })] })
  const ports = (wanted: readonly number[]) =>
    servicePorts(putApp(tree, '/a', { ports: wanted }, at('v2')).tree.apps.get('/a')!)
  t.strictSame(ports([9, 0]), [9, 2])
  t.strictSame(ports([0, 1, 0, 0]), [2, 1, 3, 10_000])
  t.strictSame(ports([3, 9, 0, 0, 0]), [3, 9, 1, 2, 10_000])
  const full = at('v2', { servicePorts: { min: 1, max: 3 } })
  t.match(
    why(() => addApp(tree, app('b'), full)),
    /none up to 3 is free/,
  )
})

t.test('groups are shown in the order of their ids, with the lists that are asked for', async t => {
  const tree = treeOf({
    apps: [app('x')],
    groups: [{ id: 'b', apps: [app('y')] }, { id: 'c' }, { id: 'a' }],
  })
  t.match(showGroup(tree, '/', { apps: false }), {
    apps: undefined,
    groups: [{ id: '/a' }, { id: '/b' }, { id: '/c' }],
  })
  t.match(showGroup(tree, '/', { groups: false }), { apps: { length: 1 }, groups: undefined })
})

t.test('an invalid selector is reported with what was expected', async t => {
  const messages = {
    'a==': 'expected a word, found the end',
    'a,(': "expected a word, found '('",
    'a is (b)': "expected ==, !=, 'in' or 'notin', found 'is'",
    'a in b': "expected (, found 'b'",
    'a in (b c)': "expected ) or a comma, found 'c'",
    'a==b c': "expected a comma, found 'c'",
    'a==b \\,': "expected a comma, found ','",
    [`a =${'b'.repeat(30)}`]: `'=${'b'.repeat(18)}' is not a word or an operator`,
  }
  for (const [selector, message] of Object.entries(messages))
    t.equal(
      why(() => labelSelector(selector)),
      `The label selector '${selector}' is invalid: ${message}`,
    )
  t.match(
    why(() => labelSelector('('.repeat(300))),
    /'\({200}' is invalid/,
  )
  t.equal(labelSelector('  a  ==  b  ')({ a: 'b' }), true)
})
