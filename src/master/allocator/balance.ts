// Tracks how far roles are from their shares while loans are chosen for reclaiming. Each reclaim that is allowed here brings the cluster closer to
// the shares, so resources do not move back and forth.

import {
  addQuantities,
  covers,
  type Quantities,
  subtractQuantities,
} from '../../resources/quantities.ts'
import { topOf } from './accounts.ts'
import { addTo, NOTHING } from './amounts.ts'
import type { Books } from './books.ts'

/** Name of the group of a role's own frameworks, without those of the roles below it. No role ends with a slash. */
const own = (role: string): string => `${role}/`

/** All groups to which the frameworks of a role belong, from the top down: `eng`, `eng/dev`, and the frameworks of `eng/dev`. */
function groupsOf(role: string): string[] {
  const parts = role.split('/')
  return [...parts.map((_, i) => parts.slice(0, i + 1).join('/')), own(role)]
}

export class Balance {
  readonly #b: Books
  /**
   * Each group's deficit against its fair share after all preemptions; negative where the group has
   * more.
   */
  readonly #lacks = new Map<string, Map<string, number>>()
  /** Resources being reclaimed for each group. Others may end up with them, so they are no reason to take anything from the group. */
  readonly #gains = new Map<string, Quantities>()
  readonly #limits = new Map<string, Quantities>()
  /** Loans that are not taken from a guarantee's headroom. Other loans would become headroom again when they are reclaimed. */
  #beyond: Quantities

  constructor(b: Books, beyond = b.accounts.lentBeyondGuarantees) {
    this.#b = b
    this.#beyond = beyond
  }

  /**
   * Whether `all` may move from role `from` to role `to`: afterwards `to` has at most its share, and `from` at least its share. Parent roles are
   * compared before their children. `loan`: the lent part of `all`.
   */
  allows(from: string, to: string, loan: Quantities, all: Quantities): boolean {
    if (!covers(this.#beyond, loan) || !this.#isWithinLimit(to, all)) return false
    const [ofFrom, ofTo] = [groupsOf(from), groupsOf(to)]
    return (
      ofTo.every(group => ofFrom.includes(group) || this.#hasRoom(group, all)) &&
      ofFrom.every(group => ofTo.includes(group) || this.#spares(group, loan, all))
    )
  }

  move(from: string, to: string, loan: Quantities, all: Quantities): void {
    this.#beyond = subtractQuantities(this.#beyond, loan)
    const limit = this.#limits.get(topOf(to))
    if (limit) this.#limits.set(topOf(to), subtractQuantities(limit, all))
    const [ofFrom, ofTo] = [groupsOf(from), groupsOf(to)]
    for (const group of ofFrom) if (!ofTo.includes(group)) addTo(this.#lacksOf(group), all, 1)
    for (const group of ofTo) {
      if (!ofFrom.includes(group)) this.#gains.set(group, addQuantities(this.#gainsOf(group), all))
    }
  }

  copy(): Balance {
    const copy = new Balance(this.#b, this.#beyond)
    for (const [group, lacks] of this.#lacks) copy.#lacks.set(group, new Map(lacks))
    for (const [group, gains] of this.#gains) copy.#gains.set(group, gains)
    for (const [top, limit] of this.#limits) copy.#limits.set(top, limit)
    return copy
  }

  #hasRoom(group: string, all: Quantities): boolean {
    return covers(this.#lacksOf(group), addQuantities(this.#gainsOf(group), all))
  }

  #gainsOf = (group: string): Quantities => this.#gains.get(group) ?? NOTHING

  #spares(group: string, loan: Quantities, all: Quantities): boolean {
    const lacks = this.#lacksOf(group)
    return [...loan.keys()].some(name => (lacks.get(name) ?? 0) + (all.get(name) ?? 0) <= 0)
  }

  #isWithinLimit(role: string, all: Quantities): boolean {
    const { accounts } = this.#b
    const limits = accounts.quota(topOf(role))?.limits
    if (!limits || limits.size === 0) return true
    const left = this.#limits.get(topOf(role)) ?? accounts.room(topOf(role))!
    this.#limits.set(topOf(role), left)
    return [...all].every(([name, milli]) => !limits.has(name) || (left.get(name) ?? 0) >= milli)
  }

  #lacksOf(group: string): Map<string, number> {
    const known = this.#lacks.get(group)
    if (known) return known
    const { accounts, shares } = this.#b
    const lacks = group.endsWith('/')
      ? shares.needs(group.slice(0, -1))
      : shares.needTogether(group, accounts.quota(group)?.guarantees ?? NOTHING)
    this.#lacks.set(group, lacks)
    return lacks
  }
}
