// A command between a kill and its end: the shutdown delay, SIGTERM, the grace period, SIGKILL.
//
//   kill ──── delay_ms ────▶ SIGTERM ──── grace_ms ────▶ SIGKILL
//
// A restarted agent resumes the kill from the `KillRecord`. While the record has a `delay_ms`, SIGTERM may not have been sent, and
// `time_ms` is when the delay began. Afterwards `time_ms` is when the grace period began, so that a command gets its whole grace period
// however long the agent was down.

import type { Clock, Timer } from '../../actors/clock.ts'
import type { KillRecord } from '../checkpoint/records.ts'

export interface KillEscalationOptions {
  readonly clock: Pick<Clock, 'now' | 'delay'>
  readonly signal: (signal: 'SIGTERM' | 'SIGKILL') => void
  /** Checkpoints the record. Absent for a command that ends with the agent. */
  readonly note: ((kill: KillRecord) => Promise<void>) | undefined
}

/** Times in milliseconds. `Infinity` leaves a time as it is. */
export interface KillLimits {
  readonly delayMs: number
  readonly graceMs: number
}

export class KillEscalation {
  readonly #o: KillEscalationOptions
  #record: KillRecord
  /** Whether there is a process to signal. */
  #isLaunched = false
  #next: Timer | undefined

  constructor(record: KillRecord, options: KillEscalationOptions) {
    this.#record = record
    this.#o = options
  }

  get why(): KillRecord['why'] {
    return this.#record.why
  }

  /** Resolves when the kill is on disk, or when the write has failed. */
  note(): Promise<void> | undefined {
    return this.#o.note?.(this.#record)
  }

  /** To be called once the process is there. */
  begin(): void {
    this.#isLaunched = true
    this.#advance()
  }

  /** The process has ended. */
  end(): void {
    this.#next?.cancel()
  }

  /** A later kill may shorten the delay and the grace period, but never extend them. */
  shorten({ delayMs, graceMs }: KillLimits): void {
    const { delay_ms: delay, grace_ms: grace } = this.#record
    const isShorter = graceMs < grace || (delay !== undefined && delayMs < delay)
    if (!isShorter) return
    this.#record = {
      ...this.#record,
      grace_ms: Math.min(grace, graceMs),
      ...(delay !== undefined && { delay_ms: Math.min(delay, delayMs) }),
    }
    if (this.#isLaunched && delay === undefined) this.#scheduleSigkill()
    else if (this.#isLaunched) this.#advance()
    // Checkpoint last: writes may overtake each other, and `#go` may have written a later record.
    void this.note()
  }

  #advance(): void {
    this.#next?.cancel()
    const { delay_ms: delayMs, ...rest } = this.#record
    if (delayMs !== undefined) {
      const nowMs = this.#o.clock.now()
      const leftMs = rest.time_ms + delayMs - nowMs
      if (leftMs > 0) {
        this.#next = this.#o.clock.delay(leftMs, () => this.#advance())
        return
      }
      this.#record = { ...rest, time_ms: nowMs }
      void this.note()
    }
    this.#o.signal('SIGTERM')
    this.#scheduleSigkill()
  }

  /** The grace period may have begun under a previous agent process, or while the command was being launched. */
  #scheduleSigkill(): void {
    this.#next?.cancel()
    const { time_ms: sinceMs, grace_ms: graceMs } = this.#record
    const leftMs = Math.max(0, sinceMs + graceMs - this.#o.clock.now())
    this.#next = this.#o.clock.delay(leftMs, () => this.#o.signal('SIGKILL'))
  }
}
