// Rate-limited warnings about other processes: frequent enough to identify a misbehaving peer, but
// a peer cannot fill the disk with log lines.

import type { Logger } from '../../base/log.ts'
import type { Clock } from '../clock.ts'

/** The same warning is logged at most once in this time. */
const PERIOD_MS = 60_000
/** At most this many different warnings are logged in one period. */
const MAX_DISTINCT = 50

export class RateLimitedWarnings {
  readonly #log: Logger
  readonly #clock: Clock
  readonly #logged = new Set<string>()
  #sinceMs: number
  #suppressed = 0

  constructor(log: Logger, clock: Clock) {
    this.#log = log
    this.#clock = clock
    this.#sinceMs = clock.now()
  }

  /** Logs a warning about a peer, or only counts it if the same one was logged in this period. */
  warn(peer: string, fields: object, message: string): void {
    const now = this.#clock.now()
    if (now - this.#sinceMs >= PERIOD_MS) {
      this.#logged.clear()
      this.#sinceMs = now
    }
    const key = `${peer} ${message}`
    if (this.#logged.has(key) || this.#logged.size >= MAX_DISTINCT) {
      this.#suppressed++
      return
    }
    this.#logged.add(key)
    const repeats = this.#suppressed > 0 ? { suppressed: this.#suppressed } : {}
    this.#suppressed = 0
    this.#log.warn({ peer, ...fields, ...repeats }, message)
  }
}
