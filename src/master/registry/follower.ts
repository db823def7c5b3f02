// Keeps the registry of a standby master up to date. It reads entries as the local replica learns them, so that little is
// left to read when this master is elected. A registry of 50,000 agents takes about a second to read.
//
// Reading before the election is safe: a learned entry has been chosen and never changes. Only an elected writer knows where
// the log ends; it reads the rest (registrar.ts).

import type { LogRange, ReadEntries } from '../../failover/owned-log.ts'
import { openEntry, Replay, unpack } from './entry.ts'

/** Number of positions per read. Each may hold a large snapshot. */
const READ_BATCH_SIZE = 32
/** Number of operations that are applied without a pause. */
const OPERATIONS_PER_SLICE = 1_000

export class Follower {
  readonly replay = new Replay()
  /** Operations since the last snapshot. */
  sinceSnapshot = 0

  readonly #read: ReadEntries
  readonly #pause: () => Promise<void>
  /** The first position that has not been read. */
  #next = 0
  #hasRead = false
  #sincePause = 0

  /** `pause` lets the process do other work for a moment. */
  constructor(read: ReadEntries, pause: () => Promise<void>) {
    this.#read = read
    this.#pause = pause
  }

  /**
   * Reads the entries that were not read yet. False if the next one has been truncated: then a new follower must read the whole
   * log. Rejects if entries cannot be fetched, which may be tried again, or if an entry is invalid; then this follower must
   * not be used any more.
   */
  async catchUp({ begin, end }: LogRange): Promise<boolean> {
    if (!this.#hasRead) this.#next = begin
    if (begin > this.#next) return false
    while (this.#next <= end) {
      const last = Math.min(end, this.#next + READ_BATCH_SIZE - 1)
      for (const bytes of await this.#read(this.#next, last)) {
        await this.#apply(bytes)
        this.#hasRead = true
      }
      this.#next = last + 1
    }
    return true
  }

  async #apply(bytes: Uint8Array): Promise<void> {
    const packed = openEntry(bytes)
    // If all entries before a snapshot have been read, the snapshot contains nothing new. It is large, so it is skipped.
    const isKnown = this.#hasRead && packed.sequence === this.replay.sequence
    if (packed.snapshot) this.sinceSnapshot = 0
    if (packed.snapshot && isKnown) return
    const unpacking = unpack(packed)
    for (;;) {
      const { done, value } = unpacking.next()
      if (done) {
        this.replay.apply(value)
        const operations = value.operations?.length ?? 0
        this.sinceSnapshot += operations
        this.#sincePause += operations
        if (this.#sincePause < OPERATIONS_PER_SLICE) return
        this.#sincePause = 0
        return this.#pause()
      }
      await this.#pause()
    }
  }
}
