// Rate limit for marking unresponsive agents unreachable. If many fail together, the cause is
// usually the network, and the limit gives an operator time to fix it.

/** At most `count` agents are marked unreachable per `perMs`. */
export interface RemovalRate {
  readonly count: number
  readonly perMs: number
}

export class RemovalRateLimiter {
  readonly #intervalMs: number
  #nextMs = Number.NEGATIVE_INFINITY

  constructor(rate: RemovalRate | undefined) {
    this.#intervalMs = rate ? rate.perMs / rate.count : 0
  }

  /** Acquires a permit and returns 0, or returns the milliseconds until the next permit. */
  take(nowMs: number): number {
    const waitMs = this.waitMs(nowMs, 0)
    if (waitMs === 0) this.#nextMs = nowMs + this.#intervalMs
    return waitMs
  }

  /** The wait for a permit if `before` agents are ahead in the queue. */
  waitMs(nowMs: number, before: number): number {
    return Math.max(0, this.#nextMs - nowMs) + before * this.#intervalMs
  }
}
