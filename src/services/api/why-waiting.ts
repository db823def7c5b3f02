// Why an app is not as it shall be, in one sentence: what it waits for, and if that is an offer, why the best offer does not fit.

import type { Service } from '../state/context.ts'
import { REASONS } from '../model/reason.ts'
import type { AppId } from '../model/app.ts'

/** Empty if the app waits for nothing. */
export function whyWaiting({ caretaker, notes, about }: Service, id: AppId): string {
  const waits = caretaker.waitsFor(id)
  if (waits === '') return ''
  const wanted = caretaker.queue.get(id)
  if (!wanted || wanted.heldUntilMs !== undefined) return waits
  if (about.masterPage === undefined) return `${waits} (no master is connected)`
  // An offer that was declined for a later reason has passed all earlier tests.
  const [best] = (notes.of(id)?.offers ?? []).toSorted(
    (a, b) => REASONS.indexOf(b.miss.reason) - REASONS.indexOf(a.miss.reason) || b.atMs - a.atMs,
  )
  return best ? `${waits} (no offer suits: ${best.miss.message})` : waits
}
