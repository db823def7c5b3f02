// Limits how many bytes wait to be sent to all peers together; each peer also has a limit of its own. Above the limit,
// the peer with the longest send queue is cut off. Only peers with long queues are counted, so the others cost nothing.

import type { Peer } from './peer.ts'

/** Peers with a shorter send queue are not counted. */
const MUCH_BYTES = 1024 * 1024

export class SlowReaders {
  readonly #mostBytes: number
  readonly #peers = new Set<Peer>()

  constructor(mostBytes: number) {
    this.#mostBytes = mostBytes
  }

  /** Called after something was sent to a peer. Returns the peer that must be cut off, if too much waits for all. */
  flushed(peer: Peer): Peer | undefined {
    if (peer.queuedBytes < MUCH_BYTES) {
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
    return sum > this.#mostBytes ? worst : undefined
  }

  forget(peer: Peer): void {
    this.#peers.delete(peer)
  }
}
