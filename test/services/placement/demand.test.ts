// When offers are revived and suppressed.

import t from 'tap'
import { OfferDemand } from '../../../src/services/placement/demand.ts'
import type { QueueEntry } from '../../../src/services/state/context.ts'
import { ApiBed } from '../api-bed.ts'
import { appOf, NOW } from '../reconcile/samples.ts'
import { offerOf } from './fixtures.ts'

function demanding() {
  const { s } = new ApiBed()
  const calls: string[] = []
  const timers: { ms: number; run: () => void }[] = []
  const clock = { nowMs: 0 }
  const demand = new OfferDemand(s, {
    now: () => clock.nowMs,
    delay: (ms, run) => {
      timers.push({ ms, run })
      return { cancel: () => {} }
    },
    revive: () => calls.push('revive'),
    suppress: () => calls.push('suppress'),
  })
  const update = (isWaiting = false): string => {
    demand.update(isWaiting)
    return calls.splice(0).join()
  }
  return { s, demand, update, calls, timers, clock }
}

t.test('offers are revived when an app wants more than before, or another version', async t => {
  const { s, demand, update } = demanding()
  const app = appOf()
  const after = (entry: Partial<QueueEntry>) => {
    s.queue.set('/web', { app, start: 2, replicas: [], sinceMs: 0, unplacedSinceMs: 0, ...entry })
    return update()
  }
  const steps: readonly (readonly [Partial<QueueEntry>, string])[] = [
    [{}, 'revive'],
    [{}, ''],
    [{ replicas: [0] }, 'revive'],
    [{}, ''],
    [{ backoffUntilMs: NOW + 1 }, 'suppress'],
    [{ backoffUntilMs: NOW + 1 }, ''],
    [{ backoffUntilMs: NOW }, 'revive'],
    [{ app: appOf() }, 'revive'],
    [{}, 'revive'],
  ]
  for (const [entry, expected] of steps) t.equal(after(entry), expected)
  demand.reset()
  t.equal(after({}), 'revive')
})

t.test('offers are needed to release reservations, and while somebody waits for them', async t => {
  const { s, demand, update } = demanding()
  s.releasing.add('a')
  s.needsOffers = true
  t.strictSame([update(), update()], ['revive', ''])
  s.releasing.clear()
  t.strictSame([update(), update(true), update()], ['suppress', 'revive', 'suppress'])
  demand.reset()
  t.equal(update(), 'suppress', 'a new master is told again')
})

t.test('offers are revived again only when there was time for those before', async t => {
  const { s, demand, update, calls, timers, clock } = demanding()
  s.agents.offered(
    Array.from({ length: 200 }, (_, i) => offerOf(`h${i}`)),
    NOW,
  )
  demand.revive()
  clock.nowMs += 50
  demand.revive()
  demand.revive()
  t.strictSame([calls.length, timers.map(({ ms }) => ms)], [1, [150]])
  clock.nowMs += 150
  timers.pop()!.run()
  t.equal(calls.splice(0).length, 2)
  demand.revive()
  t.equal(update(), 'suppress')
  timers.pop()!.run()
  t.strictSame(calls, [], 'nothing is wanted any more')
})
