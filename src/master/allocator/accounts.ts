// Quota accounting: the resources, guarantees and limits of roles. A role's account includes its
// descendant roles.

import { addQuantities, type Quantities, subtractQuantities } from '../../resources/quantities.ts'
import { addTo, maxAmounts, NO_QUANTITIES } from './amounts.ts'
import type { Quota } from './types.ts'

/**
 * `used`: held by tasks and executors. `offered`: in unanswered offers. `reserved`: the role's reservations on all agents, in use or not. `lent`:
 * borrowed from other roles, as revocable. Only the last two columns contain reserved or revocable resources.
 */
export type Column = 'used' | 'offered' | 'reserved' | 'lent'

type Account = Readonly<Record<Column, Map<string, number>>>

export class Accounts {
  readonly #accounts = new Map<string, Account>()
  readonly #quotas = new Map<string, Quota>()
  /** The resources that each role still lacks of its guarantee. Roles that lack nothing have no entry. */
  readonly #unmet = new Map<string, Quantities>()
  /** The sum of `#unmet`. */
  readonly #missing = new Map<string, number>()
  /** The part of `#missing` that must not be lent. */
  readonly #strict = new Map<string, number>()
  readonly #lent = new Map<string, number>()
  /**
   * Whether tasks may be missing from the accounts, because many agents have not reregistered with
   * a new master yet.
   */
  isIncomplete = false

  get hasQuotas(): boolean {
    return this.#quotas.size > 0
  }

  quota(top: string): Quota | undefined {
    return this.#quotas.get(top)
  }

  setQuota(top: string, quota: Quota | undefined): void {
    this.#setUnmet(top, undefined)
    if (quota) this.#quotas.set(top, quota)
    else this.#quotas.delete(top)
    this.#updateUnmet(top)
  }

  change(role: string, column: Column, scalars: Quantities, sign: 1 | -1): void {
    if (scalars.size === 0) return
    let at = role
    for (;;) {
      let account = this.#accounts.get(at)
      if (!account) {
        account = { used: new Map(), offered: new Map(), reserved: new Map(), lent: new Map() }
        this.#accounts.set(at, account)
      }
      addTo(account[column], scalars, sign)
      if (Object.values(account).every(column => column.size === 0)) this.#accounts.delete(at)
      const slash = at.lastIndexOf('/')
      if (slash === -1) break
      at = at.slice(0, slash)
    }
    if (column === 'lent') addTo(this.#lent, scalars, sign)
    else this.#updateUnmet(at)
  }

  /** The resources that the role uses or has reserved. Open offers do not count. */
  consumed(role: string): Quantities {
    const account = this.#accounts.get(role)
    return account ? addQuantities(account.used, account.reserved) : NO_QUANTITIES
  }

  /** The resources that the role lacks of its guarantee; undefined if the role lacks nothing. */
  unmet(top: string): Quantities | undefined {
    return this.#unmet.get(top)
  }

  get unmetRoles(): ReadonlyMap<string, Quantities> {
    return this.#unmet
  }

  /** How much more the role may have of the resources that it has a limit for; undefined if it has no limits. */
  remainingLimit(top: string): Quantities | undefined {
    const quota = this.#quotas.get(top)
    if (!quota || quota.limits.size === 0) return undefined
    // The role's use on the missing agents is unknown.
    if (this.isIncomplete) return new Map([...quota.limits.keys()].map(name => [name, 0]))
    const account = this.#accounts.get(top)
    const room = new Map(quota.limits)
    if (!account) return room
    for (const [name, limit] of quota.limits) {
      let left = limit
      for (const column of Object.values(account)) left -= column.get(name) ?? 0
      room.set(name, Math.max(0, left))
    }
    return room
  }

  /**
   * How much has to stay free, so that all guarantees can be met. Lent resources can be reclaimed, so they count as free, except for guarantees that
   * forbid lending.
   */
  get headroom(): Quantities {
    return maxAmounts(subtractQuantities(this.#missing, this.#lent), this.#strict)
  }

  /** Lent resources that are not borrowed from guarantees. Only these are free for other roles once they are reclaimed. */
  get lentBeyondGuarantees(): Quantities {
    return subtractQuantities(this.#lent, subtractQuantities(this.#missing, this.#strict))
  }

  #updateUnmet(top: string): void {
    const quota = this.#quotas.get(top)
    if (!quota) return
    const account = this.#accounts.get(top)
    const unmet = new Map<string, number>()
    for (const [name, milli] of quota.guarantees) {
      const { used, offered, reserved } = account ?? {}
      const has = (used?.get(name) ?? 0) + (offered?.get(name) ?? 0) + (reserved?.get(name) ?? 0)
      if (has < milli) unmet.set(name, milli - has)
    }
    this.#setUnmet(top, unmet.size > 0 ? unmet : undefined)
  }

  #setUnmet(top: string, unmet: Quantities | undefined): void {
    const before = this.#unmet.get(top)
    const strict = this.#quotas.get(top)?.lends === false
    if (before) {
      addTo(this.#missing, before, -1)
      if (strict) addTo(this.#strict, before, -1)
      this.#unmet.delete(top)
    }
    if (!unmet) return
    addTo(this.#missing, unmet, 1)
    if (strict) addTo(this.#strict, unmet, 1)
    this.#unmet.set(top, unmet)
  }
}

/** The top of the hierarchy above a role: `eng` for `eng/dev`. Quota is set there. */
export function topLevelRole(role: string): string {
  const slash = role.indexOf('/')
  return slash === -1 ? role : role.slice(0, slash)
}
