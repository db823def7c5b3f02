// How quickly agents that do not answer may be marked unreachable. If many fail at once, the cause is usually the network, and the limit gives an
// operator time to repair it.

/** At most `count` agents are marked unreachable per `perMs`. */
export interface RemovalRate {
  readonly count: number
  readonly perMs: number
}

export class RemovalPace {
  readonly #turnMs: number
  #nextMs = Number.NEGATIVE_INFINITY

  constructor(rate: RemovalRate | undefined) {
    this.#turnMs = rate ? rate.perMs / rate.count : 0
  }

  /** Takes a turn and returns 0, or returns the milliseconds until the next turn. */
  take(nowMs: number): number {
    const waitMs = this.waitMs(nowMs, 0)
    if (waitMs === 0) this.#nextMs = nowMs + this.#turnMs
    return waitMs
  }

  /** How many milliseconds an agent waits for its turn if `before` agents are ahead of it. */
  waitMs(nowMs: number, before: number): number {
    return Math.max(0, this.#nextMs - nowMs) + before * this.#turnMs
  }
}
