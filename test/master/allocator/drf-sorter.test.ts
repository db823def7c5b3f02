import { deepEqual, ok } from 'node:assert/strict'
import t from 'tap'
import { DrfSorter } from '../../../src/master/allocator/drf-sorter.ts'
import { Totals, type Vector } from '../../../src/master/allocator/totals.ts'
import type { Quantities } from '../../../src/resources/quantities.ts'
import fc from '../../properties.ts'

/** CPUs and memory, in thousandths. */
const scalars = (cpus: number, mem: number): Vector => [cpus * 1000, mem * 1000]
const quantities = ([cpus = 0, mem = 0]: Vector): Quantities =>
  new Map(Object.entries({ cpus, mem }))

let nowMs = 0

/** A sorter of active clients in a cluster of this size. */
function sorterOf(
  total: Vector,
  clients: Readonly<Record<string, number>>,
): { sorter: DrfSorter<undefined>; totals: Totals } {
  const totals = new Totals()
  totals.change(quantities(total), 1)
  const sorter = new DrfSorter<undefined>(() => nowMs, totals)
  for (const [name, weight] of Object.entries(clients)) {
    sorter.add(name, undefined, weight)
    sorter.setActive(name, true)
  }
  return { sorter, totals }
}

function order(sorter: DrfSorter<undefined>): string[] {
  const names: string[] = []
  sorter.some((_, name) => names.push(name) === 0)
  return names
}

t.test("the example of the paper: nine CPUs and 18 GB for A's and B's tasks", async t => {
  const { sorter } = sorterOf(scalars(9, 18), { A: 1, B: 1 })
  const needs: Readonly<Record<string, Vector>> = { A: scalars(1, 4), B: scalars(3, 1) }
  const left = { cpus: 9_000, mem: 18_000 }
  const served: string[] = []
  for (;;) {
    const next = order(sorter)[0]!
    const need = needs[next]!
    if (need[0]! > left.cpus || need[1]! > left.mem) break
    left.cpus -= need[0]!
    left.mem -= need[1]!
    sorter.change(next, 'offered', need, 1)
    served.push(next)
  }
  // A's share grows by 4/18 of the memory a task, B's by 3/9 of the CPUs. The paper ends with three tasks of A and two
  // of B, where both have 2/3.
  t.same(served.sort(), ['A', 'A', 'A', 'B', 'B'])
  t.ok(Math.abs(sorter.share('A') - 2 / 3) < 1e-9)
  t.ok(Math.abs(sorter.share('B') - 2 / 3) < 1e-9)
})

t.test('a share is divided by its weight, which can change', async t => {
  const { sorter } = sorterOf(scalars(10, 10), { heavy: 2, light: 1 })
  sorter.change('heavy', 'used', scalars(4, 1), 1)
  sorter.change('light', 'used', scalars(3, 1), 1)
  // heavy: 4/10 ÷ 2 = 0.2; light: 3/10 ÷ 1 = 0.3
  t.equal(sorter.share('heavy'), 0.2)
  t.equal(sorter.share('light'), 0.3)
  t.same(order(sorter), ['heavy', 'light'])
  sorter.setWeight('light', 3)
  t.same(order(sorter), ['light', 'heavy'])
})

t.test('the dominant share follows changes of the cluster totals', async t => {
  const { sorter, totals } = sorterOf(scalars(10, 10), { cpus: 1, mem: 1 })
  sorter.change('cpus', 'used', scalars(2, 0), 1)
  sorter.change('mem', 'used', scalars(0, 3), 1)
  t.same(order(sorter), ['cpus', 'mem'])
  totals.change(quantities(scalars(0, 90)), 1)
  t.same(order(sorter), ['mem', 'cpus'], '3 % of the memory are less than 20 % of the processors')
  totals.change(quantities(scalars(0, 90)), -1)
  t.same(order(sorter), ['cpus', 'mem'])
})

t.test('ties are broken by the number of offers, then by name', async t => {
  const { sorter } = sorterOf(scalars(10, 10), { c: 1, b: 1, a: 1 })
  t.same(order(sorter), ['a', 'b', 'c'])
  sorter.change('a', 'offered', scalars(1, 1), 1)
  sorter.change('a', 'offered', scalars(1, 1), -1)
  t.same(order(sorter), ['b', 'c', 'a'])
  t.ok(sorter.isIdle('a'))
})

t.test('the client with the least recent usage comes first, regardless of its offers', async t => {
  const { sorter } = sorterOf(scalars(100, 100), { a: 1, b: 1, c: 1 })
  const had = (name: string, cpus: number, ms: number) => {
    sorter.change(name, 'used', scalars(cpus, 0), 1)
    nowMs += ms
    sorter.change(name, 'used', scalars(cpus, 0), -1)
  }
  had('a', 50, 1_000)
  had('b', 10, 1_000)
  t.same(order(sorter), ['c', 'b', 'a'])
  // Offers that it declines cost it nothing, however long it has looked at them.
  for (let i = 0; i < 10; i++) {
    sorter.change('c', 'offered', scalars(100, 0), 1)
    nowMs += 1_000
    sorter.change('c', 'offered', scalars(100, 0), -1)
  }
  t.equal(order(sorter)[0], 'c')
  // One small task of now is less than many of a moment ago.
  sorter.change('c', 'used', scalars(1, 0), 1)
  t.same(order(sorter), ['c', 'b', 'a'])
  // What was long ago counts for nothing.
  nowMs += 24 * 3_600_000
  t.same(order(sorter).at(-1), 'c')
})

t.test('above the fair share, the current share decides', async t => {
  const { sorter } = sorterOf(scalars(100, 100), { old: 1, new: 1 })
  sorter.change('old', 'used', scalars(100, 0), 1)
  nowMs += 600_000
  sorter.change('old', 'used', scalars(45, 0), -1)
  sorter.change('new', 'used', scalars(45, 0), 1)
  t.same(order(sorter), ['new', 'old'], 'it had nothing until now, and has less')
  sorter.change('old', 'used', scalars(15, 0), -1)
  sorter.change('new', 'used', scalars(15, 0), 1)
  t.same(order(sorter), ['old', 'new'], 'who was without for long does not get all in return')
})

t.test('when clients leave, the fair share grows and past usage decides again', async t => {
  const { sorter } = sorterOf(scalars(100, 100), { old: 1, new: 1, c: 1, d: 1 })
  sorter.change('old', 'used', scalars(26, 0), 1)
  nowMs += 600_000
  sorter.change('new', 'used', scalars(30, 0), 1)
  t.same(order(sorter), ['c', 'd', 'old', 'new'], 'both have more than a quarter')
  sorter.setActive('c', false)
  sorter.setActive('d', false)
  t.same(order(sorter), ['new', 'old'])
})

t.test('gradual changes of the fair share are followed', async t => {
  const others = Object.fromEntries(Array.from({ length: 8 }, (_, i) => [`other ${i}`, 1]))
  const { sorter } = sorterOf(scalars(1_000, 1_000), { old: 1, new: 1, ...others })
  const last = () => order(sorter).slice(-2)
  sorter.entitlement = 0.5
  sorter.change('old', 'used', scalars(52, 0), 1)
  nowMs += 600_000
  sorter.change('new', 'used', scalars(60, 0), 1)
  t.same(last(), ['old', 'new'], 'both have more than a twentieth')
  for (let i = 0; i < 7; i++) {
    sorter.entitlement *= 1.04
    sorter.change('old', 'used', scalars(0, 1), 1)
    order(sorter)
  }
  t.same(last(), ['new', 'old'])
})

t.test("a client's entitlement is its weight among its active siblings", async t => {
  const { sorter } = sorterOf(scalars(10, 10), { a: 1, b: 3 })
  sorter.add('asleep', undefined, 4)
  sorter.add('small', undefined, 1)
  const parts = () => ['a', 'b', 'asleep', 'small', 'nobody'].map(name => sorter.entitledTo(name))
  t.strictSame(parts(), [0.25, 0.75, 1, 0.25, 0])
  sorter.entitlement = 0.5
  t.strictSame(parts(), [0.125, 0.375, 0.5, 0.125, 0])
  sorter.setWeight('a', 5)
  sorter.remove('b')
  t.strictSame(parts(), [0.5, 0, 0.4, 0.1, 0])
  t.strictSame(
    { active: sorter.active, weights: sorter.weights, size: sorter.size, a: sorter.weightOf('a') },
    { active: 1, weights: 10, size: 3, a: 5 },
  )
})

t.test('inactive and unknown clients are not served, but their usage is counted', async t => {
  const { sorter, totals } = sorterOf(scalars(10, 10), { a: 1, b: 1 })
  sorter.change('a', 'used', scalars(5, 1), 1)
  sorter.setActive('a', false)
  t.same(order(sorter), ['b'])
  t.equal(sorter.share('a'), 0.5)
  sorter.change('nobody', 'used', scalars(1, 1), 1)
  t.equal(sorter.share('nobody'), 0)
  sorter.setActive('a', true)
  sorter.remove('b')
  t.same(order(sorter), ['a'])
  totals.change(quantities(scalars(10, 10)), -1)
  t.equal(sorter.share('a'), 0, 'a share of nothing is none')
})

t.test('the incrementally maintained order equals a full sort', async t => {
  const weights: Readonly<Record<string, number>> = { a: 1, b: 2, c: 0.5, d: 1, e: 1, f: 3, g: 1 }
  const name = fc.constantFrom(...Object.keys(weights))
  const amount = fc.integer({ min: 0, max: 5 })
  const column = fc.constantFrom('offered' as const, 'used' as const)
  const operation = fc.oneof(
    {
      weight: 3,
      arbitrary: fc.record({
        op: fc.constant('got' as const),
        name,
        column,
        cpus: amount,
        mem: amount,
      }),
    },
    { weight: 2, arbitrary: fc.record({ op: fc.constant('gave back' as const), name }) },
    fc.record({ op: fc.constant('look' as const) }),
    fc.record({ op: fc.constant('time' as const), ms: fc.integer({ min: 100, max: 50_000 }) }),
  )
  interface Part {
    readonly column: 'offered' | 'used'
    readonly cpus: number
    readonly mem: number
  }
  const property = fc.property(fc.array(operation, { maxLength: 150 }), operations => {
    const { sorter } = sorterOf(scalars(100, 100), weights)
    const fair = 1 / Object.values(weights).reduce((sum, weight) => sum + weight)
    const held = new Map<string, Part[]>(Object.keys(weights).map(name => [name, []]))
    /** What each used in each span of time. */
    const past: { untilMs: number; ms: number; shares: Map<string, number> }[] = []
    const share = (name: string, columns: readonly string[]) => {
      const parts = held.get(name)!.filter(part => columns.includes(part.column))
      const sum = (key: 'cpus' | 'mem') => parts.reduce((all, part) => all + part[key], 0)
      return Math.max(sum('cpus'), sum('mem')) / 100 / weights[name]!
    }
    const claim = (name: string) => {
      let average = 0
      for (const { untilMs, ms, shares } of past) {
        const [from, to] = [untilMs - ms - nowMs, untilMs - nowMs]
        average += shares.get(name)! * (Math.exp(to / 30_000) - Math.exp(from / 30_000))
      }
      const now = share(name, ['offered', 'used'])
      return average + 0.1 * now + 10 * Math.max(0, now - fair)
    }
    const check = () => {
      const names = order(sorter)
      deepEqual([...names].sort(), Object.keys(weights).sort())
      for (let i = 1; i < names.length; i++) {
        const [a, b] = [names[i - 1]!, names[i]!]
        ok(claim(a) - claim(b) < 1e-6, `${a} is before ${b}`)
      }
    }
    for (const o of operations) {
      if (o.op === 'look') check()
      else if (o.op === 'time') {
        nowMs += o.ms
        const shares = new Map([...held.keys()].map(name => [name, share(name, ['used'])]))
        past.push({ untilMs: nowMs, ms: o.ms, shares })
      } else if (o.op === 'got') {
        sorter.change(o.name, o.column, scalars(o.cpus, o.mem), 1)
        held.get(o.name)!.push(o)
      } else {
        const part = held.get(o.name)!.pop()
        if (part) sorter.change(o.name, part.column, scalars(part.cpus, part.mem), -1)
      }
    }
    check()
  })
  t.doesNotThrow(() => fc.assert(property, { numRuns: 100 }))
})

t.test('past usage is retained after the clock has run for hours', async t => {
  const { sorter } = sorterOf(scalars(100, 100), { a: 1, b: 1, c: 1 })
  const had = (name: string, cpus: number) => {
    sorter.change(name, 'used', scalars(cpus, 0), 1)
    nowMs += 10_000
    sorter.change(name, 'used', scalars(cpus, 0), -1)
  }
  // Weights of use grow with the time, and begin anew after about 6,908 s.
  nowMs += 6_890_000
  had('b', 30)
  had('a', 30)
  had('c', 1)
  t.same(order(sorter), ['c', 'b', 'a'])
  nowMs += 48 * 3_600_000
  had('b', 1)
  t.same(order(sorter), ['a', 'c', 'b'])
})

t.test('a new weight applies retroactively to past usage', async t => {
  const { sorter } = sorterOf(scalars(100, 100), { a: 1, b: 1, c: 1 })
  for (const [name, cpus] of Object.entries({ a: 30, b: 10, c: 5 })) {
    sorter.change(name, 'used', scalars(cpus, 0), 1)
  }
  nowMs += 60_000
  sorter.change('a', 'used', scalars(30, 0), -1)
  t.same(order(sorter), ['c', 'b', 'a'])
  sorter.setWeight('a', 4)
  t.same(order(sorter), ['c', 'a', 'b'])
  sorter.setWeight('b', 4)
  t.same(order(sorter), ['b', 'c', 'a'])
})

t.test('usage is measured against the cluster totals at that time', async t => {
  const { sorter, totals } = sorterOf(scalars(100, 100), { cpus: 1, mem: 1 })
  sorter.change('cpus', 'used', scalars(10, 0), 1)
  sorter.change('mem', 'used', scalars(0, 20), 1)
  totals.change(quantities(scalars(0, 900)), 1)
  order(sorter)
  nowMs += 600_000
  t.same(order(sorter), ['mem', 'cpus'])
})
