// Limits the total size of all send queues: above the limit, the peer with the longest queue is
// disconnected. Only long queues are tracked, so the others cost nothing.

import type { Peer } from './peer.ts'

/** Peers with a shorter send queue are not counted. */
const MIN_TRACKED_BYTES = 1024 * 1024

export class SlowReaders {
  readonly #maxBytes: number
  readonly #peers = new Set<Peer>()

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes
  }

  /** Call after sending to a peer. Returns the peer to disconnect, if the total is exceeded. */
  flushed(peer: Peer): Peer | undefined {
    if (peer.queuedBytes < MIN_TRACKED_BYTES) {
      this.#peers.delete(peer)
      return undefined
    }
    this.#peers.add(peer)
    let sum = 0
    let worst = peer
    let worstBytes = 0
    for (const each of this.#peers) {
      const bytes = each.queuedBytes
      sum += bytes
      if (bytes <= worstBytes) continue
      worst = each
      worstBytes = bytes
    }
    return sum > this.#maxBytes ? worst : undefined
  }

  forget(peer: Peer): void {
    this.#peers.delete(peer)
  }
}
