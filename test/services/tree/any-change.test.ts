// Random changes of a small tree, one after the other. What must hold after each of them stands in
// `check`.

import t, { type Test } from 'tap'
import { ancestorGroups } from '../../../src/services/definition/ids.ts'
import { RequestError } from '../../../src/services/definition/request-error.ts'
import { servicePorts } from '../../../src/services/definition/show.ts'
import type { App, Tree } from '../../../src/services/model/app.ts'
import { addApp, putApp, removeApp, restartApp } from '../../../src/services/tree/apps.ts'
import { emptyTree } from '../../../src/services/tree/edit.ts'
import { putGroup, removeGroup } from '../../../src/services/tree/groups.ts'
import { affected, plan } from '../../../src/services/tree/plan.ts'
import { changedGroups, revert } from '../../../src/services/tree/revert.ts'
import type { Change, EditContext } from '../../../src/services/tree/change.ts'
import fc from '../../properties.ts'
import { at } from './make.ts'

type Make = (tree: Tree, terms: EditContext) => Change

const id = fc.constantFrom('/a', '/b', '/g', '/g/a', '/g/b', '/g/h', '/g/h/a')
const definition = fc.record(
  {
    cmd: fc.constantFrom('x', 'y'),
    instances: fc.integer({ min: 0, max: 3 }),
    ports: fc.array(fc.constantFrom(0, 0, 10_001), { maxLength: 2 }),
    dependencies: fc.array(id, { maxLength: 2 }),
    labels: fc.constantFrom({}, { a: 'b' }),
  },
  { requiredKeys: ['cmd'] },
)
const group = fc.record(
  {
    apps: fc.array(
      definition.map(json => ({ id: 'a', ...json })),
      { maxLength: 1 },
    ),
    groups: fc.constantFrom([], [{ id: 'h' }]),
    dependencies: fc.array(id, { maxLength: 1 }),
  },
  { requiredKeys: [] },
)
const change: fc.Arbitrary<Make> = fc.oneof(
  fc.tuple(id, definition).map(
    ([name, json]): Make =>
      (tree, terms) =>
        addApp(tree, { id: name, ...json }, terms),
  ),
  fc.tuple(id, definition, fc.boolean()).map(
    ([name, json, partial]): Make =>
      (tree, terms) =>
        putApp(tree, name, json, terms, { partial }),
  ),
  fc.tuple(id, group).map(
    ([name, json]): Make =>
      (tree, terms) =>
        putGroup(tree, name, json, terms),
  ),
  id.map(
    (name): Make =>
      (tree, terms) =>
        removeApp(tree, name, terms),
  ),
  id.map(
    (name): Make =>
      (tree, terms) =>
        removeGroup(tree, name, terms),
  ),
  id.map(
    (name): Make =>
      (tree, terms) =>
        restartApp(tree, name, terms),
  ),
)

/** The apps without their versions. */
const contents = ({ apps }: Tree): unknown =>
  Object.fromEntries(
    [...apps.keys()]
      .toSorted()
      .map(name => [name, { ...apps.get(name), version: null, versionInfo: null }]),
  )

function check(t: Test, before: Tree, after: Tree, terms: EditContext): void {
  const { apps, groups } = after
  for (const name of [...apps.keys(), ...groups.keys()]) {
    const around = ancestorGroups(name)
    if (!around.every(parent => groups.has(parent))) throw new Error(`${name} lacks a group`)
    if (apps.has(name) && groups.has(name)) throw new Error(`${name} is an app and a group`)
  }
  const given = Array.from(apps.values(), app => servicePorts(app)).flat()
  if (given.includes(0)) throw new Error('a port has no number')

  const changed = affected(before, after)
  const planned = new Set(plan(before, after).flatMap(actions => actions.map(({ app }) => app)))
  t.strictSame([...planned].toSorted(), Object.keys(changed.after).toSorted())
  for (const [name, app] of Object.entries<App | null>(changed.after)) {
    if (app && app.version !== terms.now) throw new Error(`${name} has no new version`)
  }
  const deployment = { ...changed, ...changedGroups(before, after) }
  const back = revert(after, deployment, { ...terms, now: `${terms.now} back` }).tree
  t.strictSame(contents(back), contents(before), 'the way back leads to what was there')
}

t.test('any changes', async t => {
  let count = 0
  fc.assert(
    fc.property(fc.array(change, { minLength: 5, maxLength: 15 }), changes => {
      let tree = emptyTree('v')
      for (const [i, make] of changes.entries()) {
        const terms = at(`v${i}`)
        const before = contents(tree)
        let next = tree
        try {
          next = make(tree, terms).tree
        } catch (error) {
          if (!(error instanceof RequestError)) throw error
        }
        t.strictSame(contents(tree), before, 'the tree before is not touched')
        if (next === tree) continue
        count++
        check(t, tree, next, terms)
        tree = next
      }
    }),
    { numRuns: 150 },
  )
  t.ok(count > 300, `only ${count} changes were made`)
})
