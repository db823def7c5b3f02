import t from 'tap'
import { DialBackoff } from '../../../src/actors/peers/dial-backoff.ts'
import { VirtualClock } from '../../../src/sim/virtual-clock.ts'

t.test('dial backoff expires, and is cleared when too many peers are in it', async t => {
  const clock = new VirtualClock()
  const shunned = new DialBackoff(clock, 10_000)
  shunned.add('a:1')
  await clock.advance(9_999)
  t.ok(shunned.has('a:1'))
  await clock.advance(1)
  t.notOk(shunned.has('a:1'))
  for (let i = 0; i < 1_000; i++) shunned.add(`b${i}:1`)
  t.ok(shunned.has('b0:1'))
  shunned.add('c:1')
  t.strictSame([shunned.has('b0:1'), shunned.has('c:1')], [false, true])
})
