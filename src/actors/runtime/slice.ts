// Measures how long this process has worked since sockets and timers were served. After a slice of work they get their turn.

import type { Clock } from '../clock.ts'

/**
 * An incoming message waits for the rest of a slice, and perhaps for one more. Polling all sockets takes a tenth of a
 * millisecond, so much shorter slices would cost throughput.
 */
const SLICE_MS = 5

export class Slice {
  readonly #clock: Clock
  #usedMs = 0
  /** When the current piece of work began; undefined between two pieces. */
  #fromMs: number | undefined

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Begins a piece of work. */
  begin(): void {
    this.#fromMs = this.#clock.now()
  }

  /** Ends a piece of work. */
  end(): void {
    this.#usedMs = this.#workedMs()
    this.#fromMs = undefined
  }

  /**
   * Whether sockets and timers should have their turn. Only working time counts, since the runtime is not told when the event loop serves
   * them during idle time. The simulator's clock stands still during all work, so there a slice never ends.
   */
  get isOver(): boolean {
    return this.#workedMs() >= SLICE_MS
  }

  /** Begins the next slice: sockets and timers have been served. */
  renew(): void {
    this.#usedMs = 0
  }

  #workedMs(): number {
    return this.#fromMs === undefined
      ? this.#usedMs
      : this.#usedMs + this.#clock.now() - this.#fromMs
  }
}
