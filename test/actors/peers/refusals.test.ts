import t from 'tap'
import { Refusals } from '../../../src/actors/peers/refusals.ts'
import { VirtualClock } from '../../../src/sim/virtual-clock.ts'

t.test(
  'the latest fifty refused processes are listed for two minutes, sorted by address',
  async t => {
    const clock = new VirtualClock()
    const refusals = new Refusals(clock)
    refusals.add('b:1', 'no secret')
    refusals.add('c:1', 'no secret')
    await clock.advance(60_000)
    refusals.add('a:1', 'no secret')
    refusals.add('c:1', 'wrong secret')
    const [a, c] = [
      { address: 'a:1', reason: 'no secret' },
      { address: 'c:1', reason: 'wrong secret' },
    ]
    await clock.advance(60_000)
    t.strictSame(refusals.list, [a, { address: 'b:1', reason: 'no secret' }, c])
    await clock.advance(1)
    t.strictSame(refusals.list, [a, c], 'b has not tried again')
    refusals.remove('a:1')
    t.strictSame(refusals.list, [c])
    for (let i = 10; i < 59; i++) refusals.add(`h${i}:1`, '')
    t.strictSame([refusals.list.length, refusals.list[0]], [50, c])
    refusals.add('c:1', 'again')
    refusals.add('last:1', '')
    const addresses = refusals.list.map(({ address }) => address)
    t.strictSame([addresses.length, addresses[0], addresses[1]], [50, 'c:1', 'h11:1'])
  },
)
