// Agents with a recent offer, and what is left of that offer. GROUP_BY spreads over them.

import { minutes, seconds } from '../../base/duration.ts'
import { Space } from '../../framework/packing.ts'
import type { Offer } from '../../messages/offer.ts'

/** Allowance for a declined offer that comes back later than expected. */
const LATE_MS = seconds(30)
/** An agent with free resources is offered well within this time after a revival. */
const FIRST_OFFER_TIMEOUT_MS = seconds(10)

export class OfferedAgents {
  /** For how long an agent is remembered after its last offer. */
  readonly memoryMs: number
  /**
   * Since when offers are requested. Infinity while they are suppressed or no master is connected.
   */
  requestedSinceMs = -Infinity
  /**
   * Last offers by agent and role, since there is an offer for each role. The oldest come first.
   */
  readonly #seen = new Map<string, { readonly space: Space; readonly atMs: number }>()

  /**
   * `declineMs`: for how long unusable offers are declined. An agent that has not been offered
   * again by then has no room any more.
   */
  constructor(declineMs: number = minutes(2)) {
    this.memoryMs = declineMs + LATE_MS
  }

  /** Number of remembered agents; an agent that is offered for two roles counts twice. */
  get size(): number {
    return this.#seen.size
  }

  /** Remembers these offers' agents, and returns the room in each offer. */
  offered(offers: readonly Offer[], nowMs: number): readonly Space[] {
    for (const [key, { atMs }] of this.#seen) {
      if (atMs > nowMs - this.memoryMs) break
      this.#seen.delete(key)
    }
    return offers.map(offer => {
      const key = `${offer.agent_id.value} ${offer.allocation_info?.role}`
      const space = new Space(offer)
      this.#seen.delete(key)
      this.#seen.set(key, { space, atMs: nowMs })
      return space
    })
  }

  /** What was left of the agent's last offer for this role, unless that came before `sinceMs`. */
  of(agentId: string, role: string, sinceMs = -Infinity): Space | undefined {
    const seen = this.#seen.get(`${agentId} ${role}`)
    return seen && seen.atMs >= sinceMs ? seen.space : undefined
  }

  /** Whether the absence of an offer shows that its agent has nothing to offer. */
  isComplete(nowMs: number): boolean {
    return nowMs >= this.requestedSinceMs + FIRST_OFFER_TIMEOUT_MS
  }

  /** Forgets a lost agent, so that no placement waits for its resources. */
  lost(agentId: string): void {
    for (const [key, { space }] of this.#seen) {
      if (space.offer.agent_id.value === agentId) this.#seen.delete(key)
    }
  }

  *[Symbol.iterator](): IterableIterator<Space> {
    for (const { space } of this.#seen.values()) yield space
  }
}
