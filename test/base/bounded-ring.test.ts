import t from 'tap'
import { AssertionError } from '../../src/base/assert.ts'
import { BoundedRing } from '../../src/base/bounded-ring.ts'
import fc from '../properties.ts'

t.test('a ring keeps the last items that were pushed', async () => {
  fc.assert(
    fc.property(fc.nat(6), fc.array(fc.nat()), (capacity, items) => {
      const ring = new BoundedRing<number>(capacity)
      const dumb: number[] = []
      for (const item of items) {
        dumb.push(item)
        const dropped = dumb.length > capacity ? dumb.shift() : undefined
        if (ring.push(item) !== dropped) return false
        if (ring.size !== dumb.length || [...ring].join() !== dumb.join()) return false
        for (let i = -capacity - 1; i <= capacity; i++) if (ring.at(i) !== dumb.at(i)) return false
      }
      return true
    }),
  )
})

t.test('removed items are gone, and the others stay in order', async t => {
  const ring = new BoundedRing<number>(3)
  for (const n of [1, 2, 3, 4]) ring.push(n)
  t.notOk(ring.remove(n => n === 1))
  t.ok(ring.remove(n => n === 3))
  t.strictSame([...ring], [2, 4])
  for (const n of [5, 6]) ring.push(n)
  t.strictSame([...ring], [4, 5, 6])
})

t.test('findLast finds the newest item', async t => {
  const ring = new BoundedRing<{ id: string; n: number }>(2)
  for (const n of [1, 2, 3]) ring.push({ id: 'a', n })
  t.equal(ring.findLast(item => item.id === 'a')?.n, 3)
  t.equal(
    ring.findLast(item => item.n === 1),
    undefined,
  )
})

t.test('clear empties a ring', async t => {
  const ring = new BoundedRing<number>(2)
  for (const n of [1, 2, 3]) ring.push(n)
  ring.clear()
  t.equal(ring.size, 0)
  ring.push(4)
  t.same(ring.toArray(), [4])
})

t.test('an invalid capacity is refused', async t => {
  t.throws(() => new BoundedRing(-1), AssertionError)
  t.throws(() => new BoundedRing(1.5), AssertionError)
})

t.test('merged items are inserted in order, and the oldest are dropped', async t => {
  const ring = new BoundedRing<{ at: number; of: string }>(4)
  const shown = () => [...ring].map(({ at, of }) => `${at}${of}`).join(' ')
  const item = (at: number, of: string) => ({ at, of })
  for (const at of [1, 3, 5, 7, 9]) ring.push(item(at, 'a'))
  t.equal(shown(), '3a 5a 7a 9a')
  const time = ({ at }: { at: number }) => at
  t.strictSame(ring.merge([item(8, 'b'), item(4, 'b')], time), [item(3, 'a'), item(4, 'b')])
  t.equal(shown(), '5a 7a 8b 9a')
  t.strictSame(ring.merge([], time), [])
  t.equal(shown(), '5a 7a 8b 9a')
  t.strictSame(ring.push(item(10, 'c')), item(5, 'a'))
  t.equal(shown(), '7a 8b 9a 10c')

  const roomy = new BoundedRing<number>(4)
  roomy.push(2)
  t.strictSame(
    roomy.merge([3, 1], it => it),
    [],
  )
  t.strictSame([...roomy], [1, 2, 3])
})
