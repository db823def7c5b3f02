// Processes that were disconnected because they stopped reading. They are not dialled for a while,
// or their send queues would fill up again. They may reconnect by themselves at any time.

import type { Clock } from '../clock.ts'
import type { Address } from '../pid.ts'

/** Above this number the list is cleared. Dialling a process too early only costs memory. */
const MAX_ENTRIES = 1_000

export class DialBackoff {
  readonly #clock: Clock
  readonly #forMs: number
  readonly #untilMs = new Map<Address, number>()

  constructor(clock: Clock, forMs: number) {
    this.#clock = clock
    this.#forMs = forMs
  }

  add(address: Address): void {
    if (this.#untilMs.size >= MAX_ENTRIES) this.#untilMs.clear()
    this.#untilMs.set(address, this.#clock.now() + this.#forMs)
  }

  has(address: Address): boolean {
    const untilMs = this.#untilMs.get(address)
    if (untilMs === undefined) return false
    if (this.#clock.now() < untilMs) return true
    this.#untilMs.delete(address)
    return false
  }
}
