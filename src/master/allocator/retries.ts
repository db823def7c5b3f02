// Roles that declined an offer and so are below their guarantees again. They are retried on all
// agents with headroom, although those agents have not changed.

/**
 * Minimum interval between two such retries. Without it, a framework that declines every offer
 * would cycle through these agents at full speed, with a full search for each.
 */
const PAUSE_MS = 1_000

export class Retries {
  #tops = new Set<string>()
  #notBeforeMs = 0

  add(top: string): void {
    this.#tops.add(top)
  }

  /** When roles are due, in ms; undefined if no role waits. */
  get nextMs(): number | undefined {
    return this.#tops.size > 0 ? this.#notBeforeMs : undefined
  }

  /** Removes and returns the top-level roles that are due. */
  take(nowMs: number): Iterable<string> {
    if (this.#tops.size === 0 || nowMs < this.#notBeforeMs) return []
    const due = this.#tops
    this.#tops = new Set()
    this.#notBeforeMs = nowMs + PAUSE_MS
    return due
  }
}
