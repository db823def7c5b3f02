// Retry delays: each is longer than the last, and randomised, so that many clients do not retry at the same time.

import type { Random } from './random.ts'

export interface BackoffOptions {
  readonly firstMs: number
  readonly maxMs: number
}

/** With a factor of 2, clients that start before their server would wait, on average, two thirds longer than the server takes to start. */
const GROWTH = 1.5

/**
 * Exponential back-off with jitter: the n-th pause lies in [d/2, d) with d = firstMs·1.5ⁿ, at most maxMs. The lower bound
 * keeps clients from asking a restarted server at once, the jitter from asking it all together (Brooker, "Exponential
 * Backoff and Jitter").
 */
export class Backoff {
  readonly #options: BackoffOptions
  #attempts = 0

  constructor(options: BackoffOptions) {
    this.#options = options
  }

  /** An upper bound for the next pause, in milliseconds. */
  get limitMs(): number {
    const { firstMs, maxMs } = this.#options
    return Math.min(maxMs, firstMs * GROWTH ** this.#attempts)
  }

  /** The next pause, in milliseconds. The bound for the pause after it is 1.5 times as long. */
  nextMs(random: Random): number {
    const { limitMs } = this
    if (limitMs < this.#options.maxMs) this.#attempts++
    return limitMs / 2 + random.next() * (limitMs / 2)
  }

  /** To be called after a success: the next pause is short again. */
  reset(): void {
    this.#attempts = 0
  }
}
