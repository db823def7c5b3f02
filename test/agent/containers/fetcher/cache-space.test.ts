// The eviction policy of the fetcher's cache.

import t from 'tap'
import { CacheSpace } from '../../../../src/agent/containers/fetcher/cache-space.ts'

t.test('the cache evicts the least recently used file', t => {
  const space = new CacheSpace(100)
  const none = () => false
  const full = new CacheSpace(100)
  for (const [key, bytes] of [['a', 40] as const, ['b', 60] as const]) {
    t.strictSame(full.admit(key, bytes, none), [], 'to the last byte')
  }
  t.strictSame(space.admit('a', 40, none), [])
  t.strictSame(space.admit('b', 40, none), [])
  space.touch('a')
  t.strictSame(space.admit('c', 40, none), ['b'], 'what was not used for the longest time goes')
  t.equal(space.usedBytes, 80)
  t.equal(space.admit('d', 101, none), undefined)
  t.equal(
    space.admit('d', 70, key => key === 'a'),
    undefined,
    'what is in use stays',
  )
  t.equal(space.usedBytes, 80)
  t.strictSame(
    space.admit('d', 60, key => key === 'a'),
    ['c'],
  )
  t.equal(space.usedBytes, 100)
  t.end()
})

t.test('evicted and unknown files take no cache space', async t => {
  const space = new CacheSpace(10)
  space.touch('never')
  const gone = ['a', 'b', 'c'].map(key => space.admit(key, 10, () => false))
  t.strictSame([gone, space.usedBytes], [[[], ['a'], ['b']], 10])
})
