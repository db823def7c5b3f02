// Fair queueing of received messages. Each peer's messages are read in order, and peers take turns
// of about the same number of bytes.
//
// A previously idle peer goes first for one turn, so a framework with a single request does not
// wait behind a thousand busy agents. It then queues with the others until one of its turns finds
// no message, so sending a little at a time gains no larger share. These are the two lists of
// FQ-CoDel (RFC 8290).

import type { Peer, Unread } from './peer.ts'

/** This many bytes are read in one turn. A master needs one or two milliseconds to serve them. */
export const TURN_BYTES = 16 * 1024

export class UnreadMessages {
  /** Peers that had no unread messages before. They are served first. */
  readonly #fresh = new Set<Peer>()
  /** All other peers, in the order of their next turns. Some may have no unread messages left. */
  readonly #others = new Set<Peer>()
  /** The peer whose turn it is, and how many bytes are left of that turn. */
  #current: Peer | undefined
  #leftBytes = 0
  /** Whether the current peer was taken from `#fresh`. */
  isFresh = false
  /** How many messages wait. */
  count = 0

  add(message: Unread): void {
    const { peer } = message
    peer.unread.push(message)
    this.#count(message, 1)
    if (peer !== this.#current && !this.#others.has(peer)) this.#fresh.add(peer)
  }

  /** Puts back the rest of a message that was taken. It comes before the later messages of its peer. */
  putBack(message: Unread): void {
    const { peer } = message
    peer.unread.unshift(message)
    this.#count(message, 1)
    if (peer !== this.#current) this.#others.add(peer)
  }

  /** Removes the message that is to be read next, and returns it; undefined if none waits. */
  take(): Unread | undefined {
    if (this.count === 0) return undefined
    if (this.#leftBytes <= 0 || !this.#current?.unread.length) {
      if (this.#current) this.#others.add(this.#current)
      this.isFresh = this.#fresh.size > 0
      this.#current = this.#nextPeer()
      this.#leftBytes = TURN_BYTES
    }
    const message = this.takeOf(this.#current!)
    this.#leftBytes -= message!.bytes.length
    return message
  }

  /** As `take`, for one peer. */
  takeOf(peer: Peer): Unread | undefined {
    const message = peer.unread.shift()
    if (message) this.#count(message, -1)
    if (this.count === 0) this.#resetTurns()
    return message
  }

  #count({ peer, bytes }: Unread, by: 1 | -1): void {
    peer.unreadBytes += by * bytes.length
    this.count += by
  }

  #nextPeer(): Peer | undefined {
    for (const peers of [this.#fresh, this.#others]) {
      for (const peer of peers) {
        peers.delete(peer)
        if (peer.unread.length > 0) return peer
      }
    }
    /* c8 ignore next -- Each peer with unread messages is in one of the two sets, or is the current one. */
    return undefined
  }

  /** Resets the turns. With no unread messages, past shares no longer matter. */
  #resetTurns(): void {
    this.#fresh.clear()
    this.#others.clear()
    this.#current = undefined
  }
}
