// Decodes, validates and dispatches incoming messages, and charges them to their peer's backlog.
// Queued messages stay encoded: decoded, they take several times the memory, and V8's collector
// would have to copy them.

import type { Clock } from '../clock.ts'
import { type Backlog, Charge } from '../limits/backlog.ts'
import type { RateLimitedWarnings } from '../limits/rate-limited-warnings.ts'
import type { Limits } from '../limits/limits.ts'
import type { Step } from '../trust/handshake.ts'
import { MalformedError } from '../wire/codec.ts'
import { checkMessage, decodeFrames, FRAME, type Frame, isActorFrame } from '../wire/frames.ts'
import type { Peer, Unread } from './peer.ts'
import type { CutOff } from './peer-metrics.ts'
import type { PeersHost } from './peers-options.ts'
import { TURN_BYTES, UnreadMessages } from './unread.ts'

/** The memory that a waiting event takes beside its body. On the wire the event may be only three bytes long. */
const EVENT_BYTES = 300

export interface InboxOptions {
  readonly clock: Clock
  readonly limits: Limits
  readonly warnings: RateLimitedWarnings
  readonly backlog: Backlog
  readonly host: PeersHost
  /** Performs a handshake step. Returns false if that closed the connection. */
  step(peer: Peer, step: Step): boolean
  /** Flushes the peer's send queue. */
  flush(peer: Peer): void
  /** Called after a message with a ping in it. */
  pinged(peer: Peer): void
  /** Ends the connection, with a warning in the log. */
  giveUp(peer: Peer, reason: string, why: CutOff): void
  /** Ends the connection. */
  end(peer: Peer, reason: string, why: CutOff): void
}

export class Inbox {
  readonly #o: InboxOptions
  readonly #unread = new UnreadMessages()
  /** How many messages and frames of all peers were dropped because they were malformed. */
  malformed = 0

  constructor(options: InboxOptions) {
    this.#o = options
  }

  /** How many messages wait to be read. */
  get unread(): number {
    return this.#unread.count
  }

  /** Queues a received message. The host reads it now, or later if it is busy. */
  take(peer: Peer, bytes: Uint8Array): void {
    if (peer.state === 'ended' || peer.state === 'awaited') return
    peer.markReceived()
    const charge = this.#charge(peer, bytes, 1)
    this.#unread.add({ peer, bytes, charge, frames: undefined, at: 0 })
    this.#o.host.arrived()
    this.#o.backlog.pauseIfAbove(peer.load)
    peer.applyPause()
  }

  /** Reads the next message, or a part of a long one, and has its events handled. */
  next(): void {
    const message = this.#unread.take()
    if (!message) return
    const { peer } = message
    const pinged = this.#read(message, TURN_BYTES)
    this.#o.host.delivered()
    // While messages are unread, responses are batched. A previously idle peer gets its responses
    // immediately: it may be blocked on them.
    if (this.#unread.isFresh && this.unread > 0) this.#o.flush(peer)
    this.#o.backlog.pauseIfAbove(peer.load)
    // A few wrong frames may come from a later version. Many come from an attacker, or from a broken program.
    if (peer.malformed > this.#o.limits.maxMalformed) {
      return this.#o.giveUp(peer, 'too many malformed messages', 'malformed')
    }
    if (pinged) this.#o.pinged(peer)
    peer.applyPause()
  }

  /**
   * Reads all remaining messages of a disconnected peer. Actors must receive these before they
   * learn of the disconnect.
   */
  finish(peer: Peer): void {
    for (let it = this.#unread.takeOf(peer); it; it = this.#unread.takeOf(peer)) {
      this.#read(it, Number.POSITIVE_INFINITY)
    }
  }

  /** Drops the unread messages of a peer. */
  forget(peer: Peer): void {
    for (let it = this.#unread.takeOf(peer); it; it = this.#unread.takeOf(peer)) it.charge.served()
  }

  /**
   * Dispatches the frames in the next `maxBytes` of a message, and requeues the rest. Returns
   * whether there was a ping.
   */
  #read(message: Unread, maxBytes: number): boolean {
    const { peer, bytes } = message
    message.frames ??= this.#decode(message)
    const { frames } = message
    const part = Math.ceil((frames.length * maxBytes) / bytes.length)
    const end = Math.min(frames.length, message.at + part)
    let pinged = false
    peer.charge = message.charge
    while (message.at < end && peer.state !== 'ended') {
      const frame = frames[message.at++]!
      if (peer.state !== 'open') this.#greeted(peer, frame)
      else if (isActorFrame(frame)) this.#o.host.received(peer, frame)
      else pinged ||= frame[0] === FRAME.ping
    }
    if (message.at < frames.length && peer.state !== 'ended') this.#unread.putBack(message)
    else message.charge.served()
    return pinged
  }

  #greeted(peer: Peer, frame: Frame): void {
    const step = peer.state === 'greeting' && !peer.hello && peer.handshake!.receive(frame)
    if (step) this.#o.step(peer, step)
    else this.#o.giveUp(peer, 'the peer did not start with a greeting', 'greeting')
  }

  /** Returns the valid frames of a message; none if the peer is disconnected for it. */
  #decode(message: Unread): readonly Frame[] {
    const { peer, bytes } = message
    const { limits } = this.#o
    if (peer.state !== 'open' && bytes.length > limits.maxGreetingBytes) {
      this.#o.giveUp(peer, "the peer's greeting is too large", 'greeting')
      return []
    }
    try {
      const { valid, malformed, first } = checkMessage(decodeFrames(bytes))
      if (malformed > 0) this.#malformedFrom(peer, first!, malformed)
      message.charge.served()
      message.charge = this.#charge(peer, bytes, valid.length)
      if (peer.bucket) this.#throttle(peer, valid.length)
      return valid
    } catch (error) {
      if (!(error instanceof MalformedError)) throw error
      this.#malformedFrom(peer, error.message, 1)
      // The message may have held a response or an exit notice, which an actor would wait for
      // forever.
      this.#o.end(peer, 'malformed message', 'malformed')
      return []
    }
  }

  /** Charges a message to its peer as one waiting event. Its size includes the memory of `events` events. */
  #charge(peer: Peer, bytes: Uint8Array, events: number): Charge {
    const charge = new Charge(this.#o.backlog, peer.load, bytes.length + events * EVENT_BYTES)
    charge.add()
    return charge
  }

  /** Stops reading from a peer that sends more messages than it may, until its average is back at the limit. */
  #throttle(peer: Peer, count: number): void {
    const { clock } = this.#o
    const waitMs = peer.bucket!.take(count, clock.now())
    if (waitMs === 0 || peer.throttle || peer.state === 'ended') return
    peer.throttle = clock.delay(waitMs, () => {
      peer.throttle = undefined
      peer.applyPause()
    })
    peer.applyPause()
  }

  #malformedFrom(peer: Peer, error: string, count: number): void {
    this.malformed += count
    peer.malformed += count
    this.#o.warnings.warn(peer.warningKey, { error }, 'malformed message dropped')
  }
}
