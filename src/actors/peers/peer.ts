// A remote process: its addresses, its connection and its send queue.

import type { Timer } from '../clock.ts'
import { type Charge, Load } from '../limits/backlog.ts'
import type { Limits, HandshakeSettings } from '../limits/limits.ts'
import { TokenBucket } from '../limits/token-bucket.ts'
import { type Address, type Pid, pid } from '../pid.ts'
import { Handshake } from '../trust/handshake.ts'
import type { Frame, Hello } from '../wire/frames.ts'
import { Outbox, type Overflow, type SharedFrame } from './outbox.ts'
import type { Channel } from './transport.ts'

/** A message that waits, or the rest of a long one. */
export interface Unread {
  readonly peer: Peer
  readonly bytes: Uint8Array
  /** Counts the message as an event of its peer while it waits. */
  charge: Charge
  /** Set once the message is decoded. The frames before `at` have been dispatched. */
  frames: readonly Frame[] | undefined
  at: number
}

/**
 * - `dialling`: there is no socket yet.
 * - `greeting`: the handshake is in progress, or waits for the outcome of this process' own dial.
 * - `awaited`: this process does not dial, but the other side's dial may be on its way.
 * - `open`: frames are sent. In the states above they are queued.
 * - `ended`: the connection is closed. A new connection is a new `Peer`.
 */
export type PeerState = 'dialling' | 'greeting' | 'awaited' | 'open' | 'ended'

/**
 * Queued frames are sent before the turn ends once they reach this size. Longer messages gain
 * little.
 */
const EARLY_BYTES = 64 * 1024

/**
 * Above this many unread bytes of a peer, its socket is paused. Node reads this much at a time, and less than this is served between two
 * polls of the sockets.
 */
const MAX_UNREAD_BYTES = 64 * 1024

/** At most this many pids of one peer's actors are kept for reuse. */
const MAX_SENDERS = 256

export class Peer {
  state: PeerState
  channel: Channel | undefined
  /** All addresses of the peer that are known here: those that were dialled, and the one in its greeting. */
  readonly addresses = new Set<Address>()
  /** The peer's greeting, once it is accepted. */
  hello: Hello | undefined
  /** The peer's authenticated principal; undefined if authentication is disabled. */
  principal: string | undefined
  /** Whether the peer authenticated with `--old_cluster_secret`. */
  isByOldSecret = false
  handshake: Handshake | undefined
  /** The peer's messages that wait in mailboxes here. */
  readonly load = new Load(() => this.applyPause())
  /** Messages of the peer that have not been read, in order. */
  readonly unread: Unread[] = []
  unreadBytes = 0
  /** The charge of the message that is being dispatched. */
  charge: Charge | undefined
  /** How many malformed frames came since the last round of pings. */
  malformed = 0
  /** Counts messages against `maxMessagesPerSecond`, if that is set. */
  bucket: TokenBucket | undefined
  /** Timer that runs while reading is paused because the peer exceeded its rate limit. */
  throttle: Timer | undefined
  /** Whether reading from all peers is paused. */
  allPaused = false
  #channelPaused = false
  /** Releases the peer's slot among the half-open connections. */
  releaseSlot: (() => void) | undefined
  /** How many connections with this incarnation were established, this one included; see `peers.ts`. */
  generation = 0
  /** The other side's dial, which crossed this one and waits for its outcome. */
  crossing: Peer | undefined
  /** The numbers of the requests that the peer has not answered. */
  readonly asks = new Set<number>()
  /** The ids of this process' actors that the peer's actors are linked to. */
  readonly watches = new Set<string>()
  /**
   * Whether anything was received since the last ping round, and for how many rounds nothing was.
   */
  hasReceived = true
  silentRounds = 0
  /**
   * A new process that claims this peer's address, and gets it if this peer is dead; see
   * `address-conflict.ts`.
   */
  claimant: Peer | undefined
  /** Called when the peer has answered the ping of `Peers.probe`, or has reconnected. */
  onAlive: (() => void) | undefined
  handshakeTimer: Timer | undefined
  /** Timeout of `Peers.probe`. Any message from the peer cancels it. */
  probeTimer: Timer | undefined
  /** Whether the next `flush` looks at the peer. */
  dirty = false
  /** Whether this process dialled the peer. */
  readonly outgoing: boolean

  readonly #senders = new Map<string, Pid>()
  readonly #outbox = new Outbox()
  /** Set while the peer is in dial backoff: the reason why its frames are dropped. */
  #backoffReason: string | undefined
  /** The limit that the send queue exceeded. */
  #overflow: string | undefined

  constructor(outgoing: boolean) {
    this.outgoing = outgoing
    this.state = outgoing ? 'dialling' : 'greeting'
  }

  /**
   * The pid of one of the peer's actors. Each is made once. It is a copy of the id, since flight recorders remember
   * pids, and a slice of a message would keep the whole message in memory.
   */
  sender(id: string): Pid {
    let known = this.#senders.get(id)
    if (known === undefined) {
      if (this.#senders.size >= MAX_SENDERS) this.#senders.clear()
      const copy = Buffer.from(id).toString()
      known = pid(copy, this.address)
      this.#senders.set(copy, known)
    }
    return known
  }

  markReceived(): void {
    this.hasReceived = true
    if (!this.probeTimer) return
    this.probeTimer.cancel()
    this.probeTimer = undefined
    this.onAlive?.()
    this.onAlive = undefined
  }

  cancelTimers(): void {
    this.handshakeTimer?.cancel()
    this.probeTimer?.cancel()
    this.throttle?.cancel()
  }

  /**
   * The peer's name in rate-limited warnings. Before an incoming connection is accepted it is only
   * the host, because the port changes each time.
   */
  get warningKey(): string {
    return this.hello || this.outgoing ? this.label : this.label.replace(/:\d+$/, '')
  }

  /** Attaches the socket and starts the handshake. */
  attach(channel: Channel, options: HandshakeSettings): void {
    const { address, incarnation, authenticator, limits, clock } = options
    const { outgoing } = this
    this.handshake = new Handshake({ address, incarnation, authenticator, outgoing })
    this.channel = channel
    const rate = limits.maxMessagesPerSecond
    if (rate !== Number.POSITIVE_INFINITY) this.bucket = new TokenBucket(rate, rate, clock.now())
    this.applyPause()
  }

  /** Whether reading from the peer is paused, for any reason. */
  get paused(): boolean {
    return (
      this.unreadBytes > MAX_UNREAD_BYTES ||
      this.load.paused ||
      this.allPaused ||
      this.throttle !== undefined
    )
  }

  /** Pauses or resumes the channel, if `paused` has changed. */
  applyPause(): void {
    const { channel, paused } = this
    if (!channel || paused === this.#channelPaused) return
    this.#channelPaused = paused
    channel.pause(paused)
  }

  /** How many bytes wait for the network. */
  get queuedBytes(): number {
    return this.#outbox.length + (this.channel?.bufferedBytes ?? 0)
  }

  /** The name of the peer in log lines. */
  get label(): string {
    return this.hello?.address ?? [...this.addresses][0] ?? this.channel?.remote ?? 'unknown'
  }

  /** The address in the pids of the peer's actors. */
  get address(): Address {
    return this.hello!.address
  }

  /**
   * Queues a frame. It is encoded immediately, so later changes to the sender's objects have no
   * effect, and an encoding error is thrown in the sender's turn. Returns false, and drops only
   * this frame, if it exceeds the maximum message size.
   */
  enqueue(frame: Frame, limits: Limits): boolean {
    return !this.#acceptsFrames() || this.#added(this.#outbox.add(frame, limits))
  }

  /** Like `enqueue`, for a frame whose head is already encoded. */
  enqueueParts(head: Uint8Array, body: unknown, tail: number | undefined, limits: Limits): boolean {
    return !this.#acceptsFrames() || this.#added(this.#outbox.addParts(head, body, tail, limits))
  }

  /** Like `enqueue`, for an encoded frame that many peers get. */
  enqueueShared(frame: SharedFrame, limits: Limits): boolean {
    return !this.#acceptsFrames() || this.#added(this.#outbox.addShared(frame, limits))
  }

  #added(overflow: Overflow | undefined): boolean {
    if (overflow === 'message too large') return false
    this.#overflow = overflow
    return true
  }

  /**
   * Drops the peer's frames and closes it at the next `flush`, unless the other side connects
   * first.
   */
  backOff(): this {
    this.state = 'awaited'
    this.#backoffReason = 'the peer recently stopped reading, so it is not dialled yet'
    return this
  }

  #acceptsFrames(): boolean {
    return (
      this.#overflow === undefined && this.#backoffReason === undefined && this.state !== 'ended'
    )
  }

  /**
   * Sends the queued frames once they reach `EARLY_BYTES`, so that the peer can work on them during
   * this turn. Returns the bytes sent. If a limit is exceeded, sends nothing; `flush` reports it.
   */
  flushEarly(limits: Limits): number {
    const sizeBytes = this.#outbox.length
    if (sizeBytes < EARLY_BYTES || this.state !== 'open' || this.#overflow !== undefined) return 0
    if (this.channel!.bufferedBytes + sizeBytes > limits.maxQueuedBytes) return 0
    this.#send()
    return sizeBytes
  }

  /**
   * Sends the queued frames if the connection is open. Returns a reason if the peer must be
   * disconnected.
   */
  flush(limits: Limits): string | undefined {
    const failure = this.#overflow ?? this.#backoffReason
    if (failure !== undefined) return failure
    const sizeBytes = this.#outbox.length
    if (this.state !== 'open' || sizeBytes === 0) return undefined
    if (this.channel!.bufferedBytes + sizeBytes > limits.maxQueuedBytes) return 'queue full'
    this.#send()
    return undefined
  }

  #send(): void {
    for (const message of this.#outbox.take()) this.channel!.send(message)
  }

  /**
   * Takes over the addresses, queued frames and pending requests of another `Peer` of the same
   * process.
   */
  inherit(from: Peer): void {
    for (const address of from.addresses) this.addresses.add(address)
    this.#outbox.append(from.#outbox)
    this.#overflow ??= from.#overflow
    for (const ask of from.asks) this.asks.add(ask)
    from.asks.clear()
  }
}
