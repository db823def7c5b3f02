// Problems that Marathon's users have reported, as far as the tree of apps decides them.

import t from 'tap'
import type { RequestError } from '../../../src/services/definition/request-error.ts'
import type { App, Tree } from '../../../src/services/model/app.ts'
import { putApp } from '../../../src/services/tree/apps.ts'
import { plan } from '../../../src/services/tree/plan.ts'
import { at, refusal, treeOf } from './make.ts'

const CHECKS = [{ protocol: 'TCP' }, { protocol: 'HTTP', path: '/ok' }]
const json = { id: 'a', cmd: 'x', instances: 3, labels: { team: 'a' }, healthChecks: CHECKS }
const TREE = treeOf({ apps: [json] })

function actionOf(change: object, tree: Tree = TREE): string | undefined {
  const next = putApp(tree, '/a', change, at('v2')).tree
  return plan(tree, next)[0]?.[0]?.action
}

t.test('editing a label, constraint or check restarts nothing', async t => {
  const calm: Partial<Record<keyof App, unknown>> = {
    labels: { team: 'b' },
    constraints: [['rack', 'GROUP_BY']],
    healthChecks: [CHECKS[0], { protocol: 'HTTP', path: '/better' }],
    upgradeStrategy: { minimumHealthCapacity: 0.5 },
    killSelection: 'OLDEST_FIRST',
    backoffSeconds: 5,
    unreachableStrategy: 'disabled',
    dependencies: ['/b'],
  }
  for (const [field, value] of Object.entries(calm)) {
    t.equal(actionOf({ [field]: value }), 'ScaleApplication', field)
  }
  const { tree } = putApp(TREE, '/a', { labels: { team: 'b' } }, at('v2'))
  t.match(tree.apps.get('/a'), { version: 'v2', versionInfo: { lastConfigChangeAt: 'v1' } })
})

t.test('editing what tasks were started with restarts them', async t => {
  t.equal(actionOf({ env: { A: 'b' } }), 'RestartApplication')
  t.equal(actionOf({ cmd: 'y' }), 'RestartApplication')
  const onAgent = [{ protocol: 'TCP', intervalSeconds: 5 }, CHECKS[1]]
  t.equal(actionOf({ healthChecks: onAgent }), 'RestartApplication', 'a check that the agent does')
  const reader = treeOf({ apps: [{ ...json, cmd: 'echo $MARATHON_APP_LABEL_TEAM' }] })
  t.equal(actionOf({ labels: { team: 'b' } }, reader), 'RestartApplication', 'labels that are read')
})

t.test('an upgrade that UNIQUE or CLUSTER would deadlock is rejected', async t => {
  const unique = { ...json, constraints: [['hostname', 'UNIQUE']] }
  const tree = treeOf({ apps: [unique] })
  const upgrade = (agents: number, others: object = {}): unknown =>
    putApp(tree, '/a', { cmd: 'y', ...others }, at('v2', { agents: () => agents }))
  const path = '/upgradeStrategy/minimumHealthCapacity'
  t.strictSame(
    refusal(() => upgrade(3)),
    [422, path],
  )
  const says = (error: RequestError): boolean =>
    error.details![0]!.errors[0]!.startsWith('must be 0.66 or less, not 1: ')
  t.ok(says(t.throws(() => upgrade(3)) as RequestError))
  t.ok(upgrade(3, { upgradeStrategy: { minimumHealthCapacity: 0.66 } }), 'the value works')
  t.ok(upgrade(4), 'a fourth agent has a place')
  const scaled = putApp(tree, '/a', { instances: 2 }, at('v2', { agents: () => 2 }))
  t.equal(scaled.warnings.length, 1, 'a scaling is only warned of the next upgrade')

  const pinned = { id: 'a', cmd: 'x', constraints: [['hostname', 'CLUSTER', 'b']] }
  t.equal(actionOf({ cmd: 'y' }, treeOf({ apps: [pinned] })), 'RestartApplication', 'two have room')
  const port = treeOf({ apps: [{ ...pinned, ports: [80], requirePorts: true }] })
  t.strictSame(
    refusal(() => putApp(port, '/a', { cmd: 'y' }, at('v2'))),
    [422, path],
  )
  t.ok(putApp(port, '/a', { cmd: 'y', upgradeStrategy: { minimumHealthCapacity: 0 } }, at('v2')))
})

t.test('creating such an app causes a warning', async t => {
  const app = { cmd: 'x', ports: [80], requirePorts: true, constraints: [['hostname', 'IS', 'b']] }
  const { warnings } = putApp(TREE, '/b', app, at('v2'))
  t.match(warnings, [
    { path: '/upgradeStrategy/minimumHealthCapacity', message: /must be 0 or less/ },
  ])
})
