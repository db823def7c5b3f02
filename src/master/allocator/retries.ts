// Roles that have refused an offer, and so are below their guarantees again. Such a role may have its guarantee from any agent that keeps
// headroom, although these agents have not changed.

/**
 * Pause between two searches of all agents for such roles, in ms. Without it, a framework that declines every offer would be led through all
 * these agents at full speed, with one search for each.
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

  /** Returns the top-level roles that are due, and forgets them. */
  take(nowMs: number): Iterable<string> {
    if (this.#tops.size === 0 || nowMs < this.#notBeforeMs) return []
    const due = this.#tops
    this.#tops = new Set()
    this.#notBeforeMs = nowMs + PAUSE_MS
    return due
  }
}
