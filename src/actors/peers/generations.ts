// Counts the connections established with each other process. `peers.ts` uses the count to
// recognize reconnects.

import type { Address } from '../pid.ts'
import { MAX_GENERATION } from '../wire/frames.ts'

/**
 * If a count is evicted and its connection dies unnoticed, that process can reconnect only after
 * the silence timeout.
 */
const MAX_ENTRIES = 100_000

/** The generation of the connection that comes after one of generation `seen`. */
export function nextGeneration(seen: number): number {
  return Math.min(seen + 1, MAX_GENERATION)
}

export class Generations {
  readonly #counts = new Map<Address, number>()

  seen(address: Address): number {
    return this.#counts.get(address) ?? 0
  }

  remember(address: Address, count: number): void {
    // A count is sent only to processes that are dialled, and those with port 0 cannot be.
    if (address.endsWith(':0')) return
    this.#counts.delete(address)
    this.#counts.set(address, count)
    if (this.#counts.size <= MAX_ENTRIES) return
    for (const oldest of this.#counts.keys()) {
      this.#counts.delete(oldest)
      return
    }
  }
}
