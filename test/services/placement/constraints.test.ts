// Placement constraints: each operator, and problems that users have reported.

import t from 'tap'
import { parseAttributes } from '../../../src/resources/parse.ts'
import { OfferedAgents } from '../../../src/services/state/offered-agents.ts'
import { rank } from '../../../src/services/reconcile/kill-spread.ts'
import type { Constraint } from '../../../src/services/model/app.ts'
import type { Instance } from '../../../src/services/model/instance.ts'
import { appWith, countBy, NOW_MS, offerOf, placed, Round, spaceOf } from './fixtures.ts'

const hostOf = ({ host }: Instance): string => host
const rackOf = ({ attributes }: Instance): string => attributes['rack'] ?? ''
const LARGE = 'cpus:100;mem:100000'
const FULL = 'cpus:0.1;mem:1000'

t.test('constraints on the agent alone', async t => {
  const attributes = parseAttributes('rack:a1;cores:8;speed:2.50;ports:[7-9,1-5];rack:b')
  const disks = { name: 'disks', type: 'SET' as const, set: { item: ['ssd', 'hdd'] } }
  const given = {
    more: {
      attributes: [...attributes, disks],
      domain: { fault_domain: { region: { name: 'eu' }, zone: { name: 'eu-1' } } },
    },
  }
  const cases: [Constraint, boolean][] = [
    [['hostname', 'CLUSTER', 'h1'], true],
    [['@hostname', 'LIKE', 'h[0-9]'], true],
    [['hostname', 'LIKE', 'h'], false],
    [['hostname', 'UNLIKE', 'h'], true],
    [['@region', 'IS', 'eu'], true],
    [['@zone', 'IS', 'eu-2'], false],
    [['rack', 'IS', 'a1'], true],
    [['rack', 'CLUSTER', 'b'], false],
    [['cores', 'IS', '8.0'], true],
    [['cores', 'LIKE', '8|16'], true],
    [['speed', 'IS', '2.5'], true],
    [['ports', 'IS', '[1-5,7-9]'], true],
    [['disks', 'LIKE', '.*ssd.*'], true],
    [['disks', 'IS', '{hdd,ssd}'], true],
    [['none', 'UNLIKE', '.*'], true],
    [['none', 'LIKE', '.*'], false],
    [['none', 'UNIQUE'], false],
    [['constructor', 'LIKE', '.*'], false],
  ]
  for (const [constraint, fits] of cases) {
    const result = new Round().place(appWith({ constraints: [constraint] }), spaceOf('h1', given))
    t.equal('instance' in result, fits, constraint.join(' '))
    if (!fits) t.match(result, { reason: 'UnfulfilledConstraint' })
  }
})

t.test('invalid and pathological patterns are handled', async t => {
  const like = (pattern: string, host: string) =>
    new Round().place(appWith({ constraints: [['hostname', 'LIKE', pattern]] }), spaceOf(host))
  t.match(like('(a', 'h1'), { reason: 'UnfulfilledConstraint', message: /missing \)/ })
  t.match(like('(a+)+b', 'a'.repeat(5_000)), { message: /needs hostname LIKE '\(a\+\)\+b'/ })
})

t.test('UNIQUE, MAX_PER and CLUSTER without a value count instances', async t => {
  const spaces = ['a', 'a', 'b'].map((rack, i) =>
    spaceOf(`h${i}`, { resources: LARGE, attributes: `rack:${rack}` }),
  )
  const fill = (...constraints: readonly Constraint[]) =>
    new Round([], spaces).fill(appWith({ constraints }), 9, spaces)
  t.same(countBy(fill(['hostname', 'UNIQUE']), hostOf), { h0: 1, h1: 1, h2: 1 })
  t.same(countBy(fill(['rack', 'MAX_PER', '2']), rackOf), { a: 2, b: 2 })
  t.same(countBy(fill(['rack', 'CLUSTER']), rackOf), { a: 9 })
  t.same(countBy(fill(['rack', 'CLUSTER'], ['hostname', 'MAX_PER', '3']), hostOf), { h0: 3, h1: 3 })
})

t.test(
  'UNIQUE holds during an upgrade: instances of older versions count until they end',
  async t => {
    const app = appWith({ constraints: [['hostname', 'UNIQUE']] })
    const space = spaceOf('h1')
    const { instance: old } = placed(new Round().place(app, space))
    const next = { ...app, cmd: 'serve --new' }
    const after = (change: Partial<Instance>) => {
      const result = new Round([{ ...old, ...change }]).place(next, spaceOf('h1'))
      return 'reason' in result ? result.message : 'placed'
    }
    const refused = "hostname 'h1' has 1 of at most 1 instances (UNIQUE)"
    t.equal(after({ state: 'TASK_RUNNING' }), refused)
    t.equal(after({ state: 'TASK_KILLING', goal: 'stop' }), refused)
    t.equal(after({ state: 'TASK_UNREACHABLE' }), refused)
    t.equal(after({ state: 'TASK_KILLED', goal: 'stop' }), 'placed')
    t.equal(after({ state: 'TASK_UNREACHABLE', goal: 'expunge' }), 'placed')
  },
)

t.test("a host's name in place of a field is explained", async t => {
  const app = appWith({ constraints: [['node7.example.com', 'UNIQUE']] })
  t.match(new Round().place(app, spaceOf('h1')), {
    message: "needs an agent with 'node7.example.com', which this one does not have",
  })
})

const racks = (...names: readonly string[]) =>
  names.map((rack, i) => spaceOf(`h${i}`, { resources: LARGE, attributes: `rack:${rack}` }))

t.test('GROUP_BY without a number knows racks that have no instance yet', async t => {
  const spaces = racks('a', 'a', 'b', 'c')
  const app = appWith({ instances: 7, constraints: [['rack', 'GROUP_BY']] })
  t.same(countBy(new Round([], spaces).fill(app, 7, spaces), rackOf), { a: 3, b: 2, c: 2 })
})

t.test('GROUP_BY lets a rack have its share before the others have theirs', async t => {
  const spaces = racks('a', 'b', 'c')
  const app = appWith({ instances: 10, constraints: [['rack', 'GROUP_BY', '3']] })
  const round = new Round([], spaces)
  t.equal(round.fill(app, 10, spaces.slice(0, 1)).length, 4)
  t.match(round.place(app, spaces[0]!), { message: /^rack 'a' has its share.*'b' comes first/ })
})

t.test('GROUP_BY does not wait for an agent that has no room', async t => {
  const small = spaceOf('small', { resources: FULL })
  const large = spaceOf('large', { resources: LARGE })
  const app = appWith({ instances: 16, constraints: [['hostname', 'GROUP_BY']] })
  const round = new Round([], [small, large])
  t.same(countBy(round.fill(app, 16, [small, large]), hostOf), { large: 16 })
  t.match(round.place(app, small), { reason: 'InsufficientCpus' })
})

t.test('GROUP_BY goes on when a rack fills up, by amounts or by UNIQUE', async t => {
  const [a, b] = [
    spaceOf('a', { resources: 'cpus:2;mem:4096', attributes: 'rack:a' }),
    spaceOf('b', { resources: LARGE, attributes: 'rack:b' }),
  ]
  const app = appWith({ instances: 10, constraints: [['rack', 'GROUP_BY']] })
  t.same(countBy(new Round([], [a, b]).fill(app, 10, [a, b]), rackOf), { a: 2, b: 8 })

  const spaces = racks('a', 'b', 'b', 'b', 'b')
  const unique: readonly Constraint[] = [
    ['hostname', 'UNIQUE'],
    ['rack', 'GROUP_BY'],
  ]
  const apart = appWith({ instances: 5, constraints: unique })
  t.same(countBy(new Round([], spaces).fill(apart, 5, spaces), rackOf), { a: 1, b: 4 })
})

t.test('two GROUP_BYs do not wait for each other', async t => {
  const spaces = racks('a', 'b', 'b', 'b')
  const constraints: readonly Constraint[] = [
    ['rack', 'GROUP_BY'],
    ['hostname', 'GROUP_BY'],
  ]
  const placed = new Round([], spaces).fill(appWith({ instances: 12, constraints }), 12, spaces)
  t.equal(placed.length, 12)
})

t.test('GROUP_BY with a number keeps shares for racks that are down', async t => {
  const app = appWith({ instances: 12, constraints: [['rack', 'GROUP_BY', '3']] })
  const all = racks('a', 'b', 'c')
  const running = new Round([], all).fill(app, 12, all)
  t.same(countBy(running, rackOf), { a: 4, b: 4, c: 4 })
  const left = running.filter(instance => rackOf(instance) !== 'c')
  const two = racks('a', 'b')
  const round = new Round(left, two)
  t.equal(round.fill(app, 4, two).length, 0)
  t.match(round.place(app, two[0]!), { message: /over at least 3 values, and fewer are known$/ })
  const back = racks('a', 'b', 'c')
  t.same(countBy(new Round(left, back).fill(app, 4, back), rackOf), { c: 4 })
})

t.test('an upgrade with GROUP_BY is not held up by the old version', async t => {
  const spaces = racks('a', 'b')
  const app = appWith({ instances: 4, constraints: [['rack', 'GROUP_BY']] })
  const old = new Round([], spaces).fill(app, 4, spaces)
  t.same(countBy(new Round(old, spaces).fill(app, 4, spaces), rackOf), { a: 2, b: 2 })
})

t.test('agents whose offers were seen lately are waited for', async t => {
  const agents = new OfferedAgents()
  const offers = ['a', 'b'].map(rack => offerOf(rack, { attributes: `rack:${rack}` }))
  const [a] = agents.offered(offers, NOW_MS)
  const app = appWith({ instances: 2, constraints: [['rack', 'GROUP_BY']] })
  t.equal(new Round([], [...agents]).fill(app, 2, [a!]).length, 1)
  agents.offered([offers[0]!], NOW_MS + 100_000)
  t.equal([...agents].length, 2)
  agents.offered([], NOW_MS + 200_000)
  t.same(
    Array.from(agents, ({ offer }) => offer.hostname),
    ['a'],
  )
  agents.lost('S-a')
  t.same([...agents], [])
})

t.test('scaling down evens out', async t => {
  const spaces = racks('a', 'a', 'b', 'c')
  const [a0, a1, b, c] = spaces.map(
    space => new Round().fill(appWith(), 3, [space]) as readonly Instance[],
  )
  const instances = [b!, a0!, c!.slice(0, 1), a1!].flat()
  const app = appWith({
    constraints: [
      ['rack', 'GROUP_BY'],
      ['hostname', 'GROUP_BY'],
    ],
  })
  const order = rank(app, instances)
  t.equal(new Set(order).size, instances.length)
  t.same(countBy(order.slice(3), rackOf), { a: 3, b: 3, c: 1 })
  t.same(countBy(order.slice(7), rackOf), { a: 1, b: 1, c: 1 })
  t.same(countBy(order.slice(2), hostOf), { h0: 2, h1: 2, h2: 3, h3: 1 })
  t.equal(rank(appWith(), instances), instances, 'nothing changes without GROUP_BY')
})
