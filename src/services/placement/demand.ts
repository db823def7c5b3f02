// When to revive and when to suppress offers.
//
// Declined offers come back by themselves after a while. So offers are revived only when an app
// wants more than before, or another version: otherwise an app that fits nowhere would have all
// agents offered again and again.

import type { Timer } from '../../actors/clock.ts'
import type { App, AppId } from '../model/app.ts'
import { launchCount } from '../model/decision.ts'
import type { ServiceContext } from '../state/context.ts'

/** Pause for each offer of the last revive. Answering an offer takes about a tenth of that. */
const PAUSE_MS = 1

export interface OfferCalls {
  /** Monotonic milliseconds. */
  now(): number
  delay(ms: number, run: () => void): Timer
  revive(): void
  suppress(): void
}

export class OfferDemand {
  readonly #s: ServiceContext
  readonly #calls: OfferCalls
  #requested = new Map<AppId, { readonly app: App; readonly count: number }>()
  #isSuppressed = false
  #notBeforeMs = 0
  #pending: Timer | undefined

  constructor(s: ServiceContext, calls: OfferCalls) {
    this.#s = s
    this.#calls = calls
    s.agents.requestedSinceMs = Infinity
  }

  /** Follows the queue. `isWaiting`: offers are needed even if nothing is to be placed. */
  update(isWaiting = false): void {
    const s = this.#s
    const requested = new Map<AppId, { readonly app: App; readonly count: number }>()
    let hasGrown = s.needsOffers
    for (const [id, entry] of s.queue) {
      if ((entry.backoffUntilMs ?? 0) > s.now()) continue
      const [{ app }, count, last] = [entry, launchCount(entry), this.#requested.get(id)]
      hasGrown ||= last?.app !== app || count > last.count
      requested.set(id, { app, count })
    }
    s.needsOffers = false
    this.#requested = requested
    // Offers also show new agents to global apps, where volumes are, and room for blocked updates.
    const isIdle =
      !isWaiting &&
      requested.size + s.releasing.size + s.state.volumes.size + s.globalApps.ids.length === 0 &&
      ![...s.decisions.values()].some(({ decision }) => decision.isBlocked)
    s.agents.requestedSinceMs = isIdle ? Infinity : Math.min(s.agents.requestedSinceMs, s.now())
    if (isIdle && !this.#isSuppressed) this.#calls.suppress()
    const wasSuppressed = this.#isSuppressed
    this.#isSuppressed = isIdle
    if (!isIdle && (hasGrown || wasSuppressed)) this.revive()
  }

  /** Forgets all earlier calls, because a new master does not know them. */
  reset(): void {
    this.#requested.clear()
    this.#isSuppressed = false
  }

  /**
   * Revives offers as soon as there was time to answer those of the last revive. An upgrade wants
   * more instances many times a second, and each revive brings an offer for every agent.
   */
  revive(): void {
    if (this.#pending) return
    const waitMs = this.#notBeforeMs - this.#calls.now()
    if (waitMs <= 0) return this.#reviveNow()
    this.#pending = this.#calls.delay(waitMs, () => {
      this.#pending = undefined
      if (!this.#isSuppressed) this.#reviveNow()
    })
  }

  #reviveNow(): void {
    this.#notBeforeMs = this.#calls.now() + this.#s.agents.size * PAUSE_MS
    this.#calls.revive()
  }
}
