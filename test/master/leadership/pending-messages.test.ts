import t from 'tap'
import type { Pid } from '../../../src/actors/pid.ts'
import { PendingMessages } from '../../../src/master/leadership/pending-messages.ts'

t.test(
  'messages are queued until the election, up to a limit, unless their sender disconnects',
  async t => {
    const waiting = new PendingMessages()
    const [a, b] = ['a@h:1', 'b@h:1'] as unknown as [Pid, Pid]
    const added = Array.from({ length: 10_001 }, (_, i) => waiting.add(i < 2 ? a : b, () => i))
    t.strictSame([added[0], added[9_999], added[10_000]], [true, true, false])
    waiting.dropFrom(b)
    t.strictSame([waiting.take().map(run => run()), waiting.take()], [[0, 1], []])
  },
)
