// Batches what actors send during a turn into one message per peer, sent at the end of the turn, or
// earlier if the batch is large.

import type { Limits } from '../limits/limits.ts'
import type { Frame } from '../wire/frames.ts'
import type { Peer } from './peer.ts'
import { SlowReaders } from './slow-readers.ts'

export class Sender {
  readonly #limits: Limits
  readonly #slow: SlowReaders
  readonly #overflowed: (peer: Peer, reason: string) => void
  #dirty: Peer[] = []
  /** Bytes sent since the last `flush` because they were too many to wait for the next one. */
  sentEarlyBytes = 0

  /** `overflowed` is called when a send queue exceeds a limit, and must disconnect the peer. */
  constructor(limits: Limits, overflowed: (peer: Peer, reason: string) => void) {
    this.#limits = limits
    this.#slow = new SlowReaders(limits.maxTotalQueuedBytes)
    this.#overflowed = overflowed
  }

  /**
   * Adds a frame to the message that goes to `peer` at the next `flush`. Throws if the frame cannot be encoded. Returns
   * false if it is too large.
   */
  send(peer: Peer, frame: Frame): boolean {
    const queued = peer.enqueue(frame, this.#limits)
    if (queued) this.queued(peer)
    return queued
  }

  /**
   * Schedules the peer's queued frames for the next `flush`, or sends them now if the batch is
   * large.
   */
  queued(peer: Peer): void {
    this.sentEarlyBytes += peer.flushEarly(this.#limits)
    this.mark(peer)
  }

  /** Marks `peer` for the next `flush`. */
  mark(peer: Peer): void {
    if (peer.dirty) return
    peer.dirty = true
    this.#dirty.push(peer)
  }

  /** Sends all queued frames, one message per peer. */
  flush(): void {
    this.sentEarlyBytes = 0
    const dirty = this.#dirty
    if (dirty.length === 0) return
    this.#dirty = []
    for (const peer of dirty) {
      peer.dirty = false
      this.flushOne(peer)
    }
  }

  flushOne(peer: Peer): void {
    const overflow = peer.flush(this.#limits)
    if (overflow !== undefined) return this.#overflowed(peer, overflow)
    const worst = this.#slow.flushed(peer)
    if (worst) this.#overflowed(worst, 'queue full (total for all peers)')
  }

  forget(peer: Peer): void {
    this.#slow.forget(peer)
  }
}
