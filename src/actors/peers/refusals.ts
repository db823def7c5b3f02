// Processes that recently failed to authenticate. The log reports each only once a minute; the
// dashboard shows it for as long as it lasts.

import type { Clock } from '../clock.ts'

/** A refused process usually retries within seconds. After this long without a retry, the refusal is no longer listed. */
const EXPIRY_MS = 120_000
const MAX_ENTRIES = 50

export interface Refusal {
  /** The address that the process claims to have, or the host that it called from. */
  readonly address: string
  readonly reason: string
}

export class Refusals {
  readonly #clock: Clock
  readonly #byAddress = new Map<string, Refusal & { readonly atMs: number }>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  add(address: string, reason: string): void {
    this.#byAddress.delete(address)
    this.#byAddress.set(address, { address, reason, atMs: this.#clock.now() })
    for (const oldest of this.#byAddress.keys()) {
      if (this.#byAddress.size <= MAX_ENTRIES) return
      this.#byAddress.delete(oldest)
    }
  }

  /** Call this when the process has been accepted. */
  remove(address: string): void {
    this.#byAddress.delete(address)
  }

  /** Sorted by address, so that the list is stable while the same processes retry. */
  get list(): readonly Refusal[] {
    const sinceMs = this.#clock.now() - EXPIRY_MS
    return [...this.#byAddress.values()]
      .filter(({ atMs }) => atMs >= sinceMs)
      .map(({ address, reason }) => ({ address, reason }))
      .sort((a, b) => (a.address < b.address ? -1 : 1))
  }
}
