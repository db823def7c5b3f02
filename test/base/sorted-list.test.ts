// A sorted list holds the same as an array that is sorted after each change.

import t from 'tap'
import { SortedList } from '../../src/base/sorted-list.ts'
import fc from '../properties.ts'

t.test('the list stays sorted through any additions and removals', async t => {
  const change = fc.tuple(fc.boolean(), fc.nat(2000))
  fc.assert(
    fc.property(
      fc.array(change, { size: '+3' }),
      fc.nat(3000),
      fc.nat(50),
      (changes, from, most) => {
        const list = new SortedList<number>((a, b) => a - b)
        const dumb: number[] = []
        for (const [adds, item] of changes) {
          const at = dumb.indexOf(item)
          if (adds) {
            list.add(item)
            dumb.push(item)
          } else {
            if (list.remove(item) !== at >= 0) t.fail(`${item} was removed, or not`)
            if (at >= 0) dumb.splice(at, 1)
          }
        }
        dumb.sort((a, b) => a - b)
        t.equal(list.size, dumb.length)
        t.equal([...list].join(), dumb.join())
        t.strictSame(list.slice(from, most), dumb.slice(from, from + most))
        t.equal(
          list.countFirst(item => item < from),
          dumb.filter(item => item < from).length,
        )
      },
    ),
    { numRuns: 20 },
  )
})

t.test('a slice across several chunks has the requested length', t => {
  const list = new SortedList<number>((a, b) => a - b)
  const all = Array.from({ length: 3_000 }, (_, i) => i)
  for (const item of all) list.add(item)
  for (const [from, most] of [
    [0, 700],
    [500, 700],
    [2_900, 700],
  ] as const)
    t.strictSame(list.slice(from, most), all.slice(from, from + most))
  t.end()
})
