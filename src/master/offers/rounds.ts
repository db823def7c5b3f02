// Decides when free resources are offered: soon after something has changed, and when a refusal expires.

import type { Timer } from '../../actors/clock.ts'
import type { MasterContext } from '../state/context.ts'
import { scheduleInverseOffers } from './inverse-offers.ts'
import { makeOffers } from './offers.ts'

/**
 * The pause after an allocation, as a multiple of the time that it took. On a busy master each allocation then covers many changes: it
 * makes a few large offers instead of many small ones, which frameworks would have to answer one by one. A small change is offered immediately.
 */
const PAUSE_FACTOR = 10

export class OfferRounds {
  readonly #m: MasterContext
  readonly #dispatch: (run: () => void) => void
  readonly #afterwards: () => void
  #isScheduled = false
  /** The next allocation does not begin before this. */
  #notBeforeMs = 0
  #expiry: { readonly atMs: number; readonly timer: Timer } | undefined

  /** `dispatch` puts a call at the end of the master's mailbox. `afterwards` is called when an allocation has made its offers. */
  constructor(m: MasterContext, dispatch: (run: () => void) => void, afterwards: () => void) {
    this.#m = m
    this.#dispatch = dispatch
    this.#afterwards = afterwards
  }

  /** Makes offers after the messages that are waiting now, so that one allocation covers all their changes. */
  soon(): void {
    if (this.#isScheduled) return
    this.#isScheduled = true
    const requestedMs = this.#m.monotonicMs()
    const waitMs = this.#notBeforeMs - requestedMs
    const run = (): void => this.#allocate(requestedMs)
    if (waitMs > 0) this.#m.delay(waitMs, run)
    else this.#dispatch(run)
  }

  #allocate(requestedMs: number): void {
    const m = this.#m
    this.#isScheduled = false
    const startMs = m.monotonicMs()
    const grants = m.allocator.allocate()
    m.metrics.allocationRuns.increment()
    m.metrics.allocationRunLatency.record(startMs - requestedMs)
    m.metrics.allocationRun.record(m.monotonicMs() - startMs)
    makeOffers(m, grants)
    this.#afterwards()
    scheduleInverseOffers(m)
    this.#awaitExpiry()
    const endMs = m.monotonicMs()
    this.#notBeforeMs = endMs + (endMs - startMs) * PAUSE_FACTOR
  }

  /** Sets one timer, for the first time at which the allocator has more to offer, such as when a refusal expires. */
  #awaitExpiry(): void {
    const atMs = this.#m.allocator.nextExpiryMs
    if (atMs === undefined || (this.#expiry && this.#expiry.atMs <= atMs)) return
    this.#expiry?.timer.cancel()
    const timer = this.#m.delay(atMs - this.#m.monotonicMs(), () => {
      this.#expiry = undefined
      this.soon()
    })
    this.#expiry = { atMs, timer }
  }
}
