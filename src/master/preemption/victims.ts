// Chooses the tasks to kill when lent resources are reclaimed. Pure.

import {
  covers,
  type Quantities,
  subtractQuantities,
  addQuantities,
} from '../../resources/quantities.ts'

export interface Borrower {
  /** Lent resources that come back when the task ends. */
  readonly lent: Quantities
  /** Work that a kill loses: the task's age in ms, times its share of the agent. */
  readonly loss: number
}

/**
 * The tasks with the smallest loss that together free `required`, or all that help if that is not enough. A small task is spared if a larger task must
 * be killed anyway and frees enough.
 */
export function chooseVictims<T extends Borrower>(
  borrowers: readonly T[],
  required: Quantities,
): T[] {
  const chosen: T[] = []
  let left = required
  for (const borrower of borrowers.toSorted((a, b) => a.loss - b.loss)) {
    if (left.size === 0) break
    if (![...left.keys()].some(name => (borrower.lent.get(name) ?? 0) > 0)) continue
    chosen.push(borrower)
    left = subtractQuantities(left, borrower.lent)
  }
  if (left.size > 0) return chosen
  const sum = (all: readonly T[]): Quantities =>
    all.reduce<Quantities>((total, { lent }) => addQuantities(total, lent), new Map())
  for (const borrower of chosen.toSorted((a, b) => b.loss - a.loss)) {
    const others = chosen.filter(each => each !== borrower)
    if (covers(sum(others), required)) chosen.splice(chosen.indexOf(borrower), 1)
  }
  return chosen
}
