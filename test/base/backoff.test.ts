import t from 'tap'
import { Backoff, backoffMs } from '../../src/base/backoff.ts'
import type { Random } from '../../src/base/random.ts'

t.test('delays double up to the maximum, and start again after a reset', async t => {
  const backoff = new Backoff({ firstMs: 100, maxMs: 500 })
  const delays = Array.from({ length: 5 }, () => backoff.nextMs())
  t.same(delays, [100, 200, 400, 500, 500])
  backoff.reset()
  t.equal(backoff.nextMs(), 100)
})

t.test('jittered delays lie in the upper half of the limit', async t => {
  const backoff = new Backoff({ firstMs: 100, maxMs: 300, factor: 1.5 })
  const next = (chance: number) => backoff.nextMs({ next: () => chance } as Random)
  t.same([0, 0, 0, 0, 0, 0.5].map(next), [50, 75, 112.5, 150, 150, 225])
  t.equal(backoff.limitMs, 300)
})

t.test('the delay stays finite after very many attempts', async t => {
  t.equal(backoffMs({ firstMs: 1, maxMs: 500 }, 5_000), 500)
  t.equal(backoffMs({ firstMs: 0, maxMs: 500 }, 5_000), 0)
})
