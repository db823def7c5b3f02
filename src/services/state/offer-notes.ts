// Statistics of declined offers by app, for GET /v2/queue.

import type { Offer } from '../../messages/offer.ts'
import type { AppId } from '../model/app.ts'
import { type Miss, type Reason, REASONS } from '../model/reason.ts'

/** How many unused offers are shown in full for each app. */
const MAX_OFFERS = 10

interface Unused {
  readonly offer: Offer
  readonly miss: Miss
  readonly atMs: number
}

interface Notes {
  processed: number
  unused: number
  lastUsedAtMs?: number
  lastUnusedAtMs?: number
  readonly misses: Map<Reason, number>
  /** Misses of the last round of offers. */
  lastMisses: Map<Reason, number>
  lastProcessed: number
  readonly offers: Unused[]
}

export interface Rejects {
  readonly reason: Reason
  readonly declined: number
  /** Number of offers that passed all earlier tests. */
  readonly processed: number
}

export class OfferNotes {
  readonly #notes = new Map<AppId, Notes>()

  /** A new round of offers for this app. */
  round(id: AppId): void {
    const notes = this.#of(id)
    notes.lastMisses = new Map()
    notes.lastProcessed = 0
  }

  used(id: AppId, atMs: number): void {
    const notes = this.#of(id)
    notes.processed++
    notes.lastProcessed++
    notes.lastUsedAtMs = atMs
  }

  unused(id: AppId, offer: Offer, miss: Miss, atMs: number): void {
    const notes = this.#of(id)
    notes.processed++
    notes.unused++
    notes.lastProcessed++
    notes.lastUnusedAtMs = atMs
    for (const misses of [notes.misses, notes.lastMisses])
      misses.set(miss.reason, (misses.get(miss.reason) ?? 0) + 1)
    notes.offers.push({ offer, miss, atMs })
    if (notes.offers.length > MAX_OFFERS) notes.offers.shift()
  }

  /** Forgets the apps that have no waiting instances any more. */
  keepOnly(waiting: ReadonlyMap<AppId, unknown>): void {
    for (const id of this.#notes.keys()) if (!waiting.has(id)) this.#notes.delete(id)
  }

  of(id: AppId): Readonly<Notes> | undefined {
    return this.#notes.get(id)
  }

  #of(id: AppId): Notes {
    let notes = this.#notes.get(id)
    if (!notes) {
      notes = {
        processed: 0,
        unused: 0,
        misses: new Map(),
        lastMisses: new Map(),
        lastProcessed: 0,
        offers: [],
      }
      this.#notes.set(id, notes)
    }
    return notes
  }
}

/**
 * For each reason: how many offers were declined for it, and how many had passed all earlier tests.
 */
export function funnel(misses: ReadonlyMap<Reason, number>, processed: number): readonly Rejects[] {
  let left = processed
  return REASONS.map(reason => {
    const declined = misses.get(reason) ?? 0
    const reached = left
    left -= declined
    return { reason, declined, processed: reached }
  })
}
