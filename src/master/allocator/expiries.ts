// A queue of refusal expiry times. A refusal lasts up to a year, but may be withdrawn early
// (REVIVE, or the agent is removed), which leaves a stale entry. Stale entries are swept once they
// may be more than half of all entries.

import { Heap } from '../../base/heap.ts'

interface Expiry {
  readonly untilMs: number
  readonly agentId: string
}

/** Up to this many entries, none are removed early. */
const MIN_SWEEP_SIZE = 1024

export class Expiries {
  readonly #live: () => Iterable<Expiry>
  readonly #heap = new Heap<Expiry>((a, b) => a.untilMs - b.untilMs)
  #sweepAbove = MIN_SWEEP_SIZE

  /** `live`: the refusals that were not withdrawn. */
  constructor(live: () => Iterable<Expiry>) {
    this.#live = live
  }

  add(untilMs: number, agentId: string): void {
    this.#heap.push({ untilMs, agentId })
    if (this.#heap.size <= this.#sweepAbove) return
    this.#heap.clear()
    for (const { untilMs: atMs, agentId: of } of this.#live()) {
      this.#heap.push({ untilMs: atMs, agentId: of })
    }
    this.#sweepAbove = Math.max(MIN_SWEEP_SIZE, 2 * this.#heap.size)
  }

  get nextMs(): number | undefined {
    return this.#heap.peek()?.untilMs
  }

  get size(): number {
    return this.#heap.size
  }

  /** Removes expired entries, and returns their agents. */
  take(nowMs: number): string[] {
    const agents: string[] = []
    for (let next = this.#heap.peek(); next && next.untilMs <= nowMs; next = this.#heap.peek()) {
      this.#heap.pop()
      agents.push(next.agentId)
    }
    return agents
  }
}
