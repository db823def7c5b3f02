// Exponential backoff for retries and polling.

import type { Random } from './random.ts'

export interface BackoffOptions {
  readonly firstMs: number
  readonly maxMs: number
  /** Growth of the delay per attempt. Default: 2. */
  readonly factor?: number
}

/** The delay after `attempts` earlier delays, for callers that count the attempts themselves. */
export function backoffMs(options: BackoffOptions, attempts: number): number {
  const { firstMs, maxMs, factor = 2 } = options
  // The power can overflow, and 0 * Infinity is NaN.
  return firstMs === 0 ? 0 : Math.min(maxMs, firstMs * factor ** attempts)
}

export class Backoff {
  readonly #options: BackoffOptions
  #attempts = 0

  constructor(options: BackoffOptions) {
    this.#options = options
  }

  /** The next delay without jitter. Reading it does not count as an attempt. */
  get limitMs(): number {
    return backoffMs(this.#options, this.#attempts)
  }

  /**
   * Returns the next delay and counts an attempt. With `random`, the delay is jittered within
   * [limitMs / 2, limitMs), so that clients of a restarted server retry neither immediately nor all
   * together (Brooker, "Exponential Backoff and Jitter").
   */
  nextMs(random?: Random): number {
    const { limitMs } = this
    this.#attempts++
    return random ? limitMs / 2 + random.next() * (limitMs / 2) : limitMs
  }

  /** Starts again from `firstMs`. Call it after a success. */
  reset(): void {
    this.#attempts = 0
  }
}
