// Tracks how far roles are from their shares while loans are chosen for reclaiming. Each reclaim that is allowed here brings the cluster closer to
// the shares, so resources do not move back and forth.

import {
  addQuantities,
  covers,
  type Quantities,
  subtractQuantities,
} from '../../resources/quantities.ts'
import { topLevelRole } from './accounts.ts'
import { addTo, NO_QUANTITIES } from './amounts.ts'
import type { AllocatorState } from './state.ts'

/** Name of the group of a role's own frameworks, without those of the roles below it. No role ends with a slash. */
const ownGroup = (role: string): string => `${role}/`

/** All groups to which the frameworks of a role belong, from the top down: `eng`, `eng/dev`, and the frameworks of `eng/dev`. */
function groupsOf(role: string): string[] {
  const parts = role.split('/')
  return [...parts.map((_, i) => parts.slice(0, i + 1).join('/')), ownGroup(role)]
}

export class Balance {
  readonly #state: AllocatorState
  /**
   * Each group's deficit against its fair share after all preemptions; negative where the group has
   * more.
   */
  readonly #deficits = new Map<string, Map<string, number>>()
  /** Resources being reclaimed for each group. Others may end up with them, so they are no reason to take anything from the group. */
  readonly #gains = new Map<string, Quantities>()
  readonly #limits = new Map<string, Quantities>()
  /** Loans that are not taken from a guarantee's headroom. Other loans would become headroom again when they are reclaimed. */
  #beyond: Quantities

  constructor(state: AllocatorState, beyond = state.accounts.lentBeyondGuarantees) {
    this.#state = state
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
      ofFrom.every(group => ofTo.includes(group) || this.#canSpare(group, loan, all))
    )
  }

  move(from: string, to: string, loan: Quantities, all: Quantities): void {
    this.#beyond = subtractQuantities(this.#beyond, loan)
    const limit = this.#limits.get(topLevelRole(to))
    if (limit) this.#limits.set(topLevelRole(to), subtractQuantities(limit, all))
    const [ofFrom, ofTo] = [groupsOf(from), groupsOf(to)]
    for (const group of ofFrom) if (!ofTo.includes(group)) addTo(this.#deficitOf(group), all, 1)
    for (const group of ofTo) {
      if (!ofFrom.includes(group)) this.#gains.set(group, addQuantities(this.#gainsOf(group), all))
    }
  }

  copy(): Balance {
    const copy = new Balance(this.#state, this.#beyond)
    for (const [group, deficit] of this.#deficits) copy.#deficits.set(group, new Map(deficit))
    for (const [group, gains] of this.#gains) copy.#gains.set(group, gains)
    for (const [top, limit] of this.#limits) copy.#limits.set(top, limit)
    return copy
  }

  #hasRoom(group: string, all: Quantities): boolean {
    return covers(this.#deficitOf(group), addQuantities(this.#gainsOf(group), all))
  }

  #gainsOf = (group: string): Quantities => this.#gains.get(group) ?? NO_QUANTITIES

  #canSpare(group: string, loan: Quantities, all: Quantities): boolean {
    const deficit = this.#deficitOf(group)
    return [...loan.keys()].some(name => (deficit.get(name) ?? 0) + (all.get(name) ?? 0) <= 0)
  }

  #isWithinLimit(role: string, all: Quantities): boolean {
    const { accounts } = this.#state
    const limits = accounts.quota(topLevelRole(role))?.limits
    if (!limits || limits.size === 0) return true
    const left =
      this.#limits.get(topLevelRole(role)) ?? accounts.remainingLimit(topLevelRole(role))!
    this.#limits.set(topLevelRole(role), left)
    return [...all].every(([name, milli]) => !limits.has(name) || (left.get(name) ?? 0) >= milli)
  }

  #deficitOf(group: string): Map<string, number> {
    const cached = this.#deficits.get(group)
    if (cached) return cached
    const { accounts, shares } = this.#state
    const deficit = group.endsWith('/')
      ? shares.effectiveDeficit(group.slice(0, -1))
      : shares.subtreeDeficit(group, accounts.quota(group)?.guarantees ?? NO_QUANTITIES)
    this.#deficits.set(group, deficit)
    return deficit
  }
}
