// Revives offers, at a limited rate. After each revive the master sends an offer for every agent with free resources, and each has to be answered. An
// upgrade wants more instances many times a second, so a revive waits until there was time for the offers of the last revive.

import type { Timer } from '../../actors/clock.ts'

/** Pause for each offer of the last revive. Answering an offer takes about a tenth of that. */
const PAUSE_MS = 1

export interface ReviverHost {
  /** Milliseconds that never go backwards. */
  now(): number
  delay(ms: number, run: () => void): Timer
  /** How many offers a revive brings. */
  offers(): number
  revive(): void
  suppress(): void
}

export class Reviver {
  readonly #host: ReviverHost
  #notBeforeMs = 0
  #waiting: Timer | undefined
  #isSuppressed = false

  constructor(host: ReviverHost) {
    this.#host = host
  }

  /** Notes that the master no longer suppresses offers. */
  forget(): void {
    this.#isSuppressed = false
  }

  /** Revives or suppresses offers, according to the result of `Appetite.look`. */
  follow(appetite: 'more' | 'enough' | 'none'): void {
    if (appetite === 'none' && !this.#isSuppressed) this.#host.suppress()
    if (appetite === 'more' || (this.#isSuppressed && appetite !== 'none')) this.ask()
    this.#isSuppressed = appetite === 'none'
  }

  /** Revives offers at once, or when the pause is over. Calls during the pause are merged into one revive. */
  ask(): void {
    if (this.#waiting) return
    const restMs = this.#notBeforeMs - this.#host.now()
    if (restMs <= 0) return this.#revive()
    this.#waiting = this.#host.delay(restMs, () => {
      this.#waiting = undefined
      if (!this.#isSuppressed) this.#revive()
    })
  }

  #revive(): void {
    this.#notBeforeMs = this.#host.now() + this.#host.offers() * PAUSE_MS
    this.#host.revive()
  }
}
