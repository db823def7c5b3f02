// Limits on the positions in log notices, and the delays of kill policies.

import t from 'tap'
import * as v from 'valibot'
import { shutdownDelayMs, WITHOUT_DELAY } from '../../src/messages/kill-delay.ts'
import { Chosen, MAX_POSITIONS } from '../../src/messages/log.ts'
import type { KillPolicy } from '../../src/messages/task.ts'

t.test('a notice of chosen positions has at least one, and at most the request limit', async t => {
  const isValid = (count: number) => v.is(Chosen, { proposal: 1, from: 7, to: 6 + count })
  t.strictSame([0, 1, MAX_POSITIONS, MAX_POSITIONS + 1].map(isValid), [false, true, true, false])
})

t.test("the kill request's delay overrides the task's", async t => {
  const ms = (count: number) => ({ nanoseconds: count * 1e6 })
  const cases: readonly (readonly [KillPolicy | undefined, number])[] = [
    [undefined, 9],
    [{ grace_period: ms(1) }, 9],
    [{ grace_period: ms(0) }, 0],
    [{ grace_period: ms(0), shutdown_delay: ms(3) }, 3],
    [{ shutdown_delay: ms(-3) }, 0],
    [WITHOUT_DELAY, 0],
  ]
  for (const [asked, delayMs] of cases)
    t.equal(shutdownDelayMs(asked, { shutdown_delay: ms(9) }), delayMs)
  t.equal(shutdownDelayMs(undefined, undefined), 0)
})
