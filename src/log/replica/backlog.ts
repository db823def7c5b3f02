// Limits how much may wait in memory for a slow disk.

import { type Logger, rateLimited } from '../../base/log.ts'
import type { Storage } from '../disk/storage.ts'

const WARNING_INTERVAL_MS = 30_000

/** Services of the replica that its backlog uses. */
export interface BacklogHost {
  readonly storage: Storage
  log(): Logger
  nowMs(): number
}

export class Backlog {
  readonly #host: BacklogHost
  readonly #warn: ReturnType<typeof rateLimited>

  constructor(host: BacklogHost) {
    this.#host = host
    this.#warn = rateLimited(() => host.nowMs(), WARNING_INTERVAL_MS)
  }

  /**
   * Whether the replica must take nothing more until some of the waiting records are on disk. Ask this before any
   * decision: what the replica does not take must be as if it had never arrived. Any message may get lost, so that is
   * safe: a vote is asked for again, and the replica fetches learned values as soon as it hears of a later one.
   */
  isFull(): boolean {
    const host = this.#host
    if (!host.storage.isBehind) return false
    this.#warn(repeats =>
      host
        .log()
        .warn(
          repeats,
          "the log's disk is slow and the write backlog is full; the replica rejects writes until it catches up",
        ),
    )
    return true
  }
}
