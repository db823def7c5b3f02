// One other process: its addresses, the connection to it, and what waits to be sent to it.

import type { Timer } from '../clock.ts'
import { type Charge, Load } from '../limits/backlog.ts'
import type { Limits, Meeting } from '../limits/limits.ts'
import { TokenBucket } from '../limits/token-bucket.ts'
import { type Address, type Pid, pid } from '../pid.ts'
import { Handshake } from '../trust/handshake.ts'
import type { Frame, Hello } from '../wire/frames.ts'
import { Outbox, type Overflow, type SharedFrame } from './outbox.ts'
import type { Channel } from './transport.ts'
import type { Unread } from './unread.ts'

/**
 * - `dialling`: there is no socket yet. Frames wait.
 * - `greeting`: there is a socket, but the other side has not said who it is, or its greeting waits for the outcome of
 *   this
 *   process' own dial. Frames wait.
 * - `awaited`: this process does not dial, but the other side's dial may be on its way. Frames wait for that.
 * - `open`: frames are sent.
 * - `ended`: the connection is gone. A new connection is a new peer.
 */
export type PeerState = 'dialling' | 'greeting' | 'awaited' | 'open' | 'ended'

/** Gathered frames of this size are sent before the turn ends. A longer message would hardly be more efficient. */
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
  /** The principal whose secret the peer has proved to know; undefined if this process asks for no proofs. */
  principal: string | undefined
  /** Whether the peer has proved itself by the old secret (`--old_cluster_secret`). */
  isByOldSecret = false
  handshake: Handshake | undefined
  /** The peer's messages that wait in mailboxes here. */
  readonly load = new Load(() => this.applyPause())
  /** Messages of the peer that have not been read, in order. */
  readonly unread: Unread[] = []
  unreadBytes = 0
  /** The charge of the message that is being handed out. */
  charge: Charge | undefined
  /** How many malformed frames came since the last round of pings. */
  malformed = 0
  /** Counts messages against `maxMessagesPerSecond`, if that is set. */
  bucket: TokenBucket | undefined
  /** Timer that runs while reading is paused because the peer exceeded its rate limit. */
  throttle: Timer | undefined
  /** Whether this process reads from no peer at all. */
  allPaused = false
  #channelPaused = false
  /** Gives back the peer's place among the half-open connections. */
  leave: (() => void) | undefined
  /** How many connections with this incarnation were established, this one included; see `peers.ts`. */
  generation = 0
  /** The other side's dial, which crossed this one and waits for its outcome. */
  crossing: Peer | undefined
  /** The numbers of questions that the peer has not answered. */
  readonly asks = new Set<number>()
  /** The ids of this process' actors that the peer's actors are linked to. */
  readonly watches = new Set<string>()
  /** Whether anything came since the last round of pings, and for how many rounds nothing did. */
  heard = true
  silentRounds = 0
  /** A new process that claims this peer's address, and gets it if this peer is dead; see `rivals.ts`. */
  rival: Peer | undefined
  /** Called when the peer has answered the ping of `Peers.doubt`, or its process has connected anew. */
  lives: (() => void) | undefined
  greetingLimit: Timer | undefined
  /** Timeout for the ping of `Peers.doubt`. Anything that comes from the peer cancels it. */
  doubt: Timer | undefined
  /** Whether the next `flush` looks at the peer. */
  dirty = false
  /** Whether this process dialled the peer. */
  readonly outgoing: boolean

  readonly #senders = new Map<string, Pid>()
  readonly #outbox = new Outbox()
  /** Why no frames are kept for the peer; undefined if they are. */
  #shunned: string | undefined
  /** The limit that was exceeded by what waits for the peer. */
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
      const own = Buffer.from(id).toString()
      known = pid(own, this.address)
      this.#senders.set(own, known)
    }
    return known
  }

  /** Notes that something came from the peer. */
  hear(): void {
    this.heard = true
    if (!this.doubt) return
    this.doubt.cancel()
    this.doubt = undefined
    this.lives?.()
    this.lives = undefined
  }

  cancelTimers(): void {
    this.greetingLimit?.cancel()
    this.doubt?.cancel()
    this.throttle?.cancel()
  }

  /** The name of the peer in complaints. For an incoming connection not yet accepted it is only the host, since the port changes each time. */
  get culprit(): string {
    return this.hello || this.outgoing ? this.label : this.label.replace(/:\d+$/, '')
  }

  /** Gives the peer its socket. The handshake begins. */
  attach(channel: Channel, options: Meeting): void {
    const { address, incarnation, authenticator, limits, clock } = options
    const { outgoing } = this
    this.handshake = new Handshake({ address, incarnation, authenticator, outgoing })
    this.channel = channel
    const rate = limits.maxMessagesPerSecond
    if (rate !== Number.POSITIVE_INFINITY) this.bucket = new TokenBucket(rate, rate, clock.now())
    this.applyPause()
  }

  /** Whether nothing is read from the peer, for whatever reason. */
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
   * Adds a frame to this turn's message. The frame is encoded at once, so later changes of the sender's objects have no
   * effect, and an error of encoding is thrown in the turn that sends. Returns false if the frame alone is larger than
   * a message may be: then only this frame is dropped.
   */
  gather(frame: Frame, limits: Limits): boolean {
    return !this.#takes() || this.#added(this.#outbox.add(frame, limits))
  }

  /** As `gather`, for a frame whose beginning is encoded already. */
  gatherParts(head: Uint8Array, body: unknown, tail: number | undefined, limits: Limits): boolean {
    return !this.#takes() || this.#added(this.#outbox.addParts(head, body, tail, limits))
  }

  /** As `gather`, for a frame that is encoded already, since many peers get it. */
  gatherShared(frame: SharedFrame, limits: Limits): boolean {
    return !this.#takes() || this.#added(this.#outbox.addShared(frame, limits))
  }

  #added(overflow: Overflow | undefined): boolean {
    if (overflow === 'message too large') return false
    this.#overflow = overflow
    return true
  }

  /** Keeps no frames for the peer, and has it given up at the next `flush`, unless the other side dials before that. */
  shun(): this {
    this.state = 'awaited'
    this.#shunned = 'it did not read what was sent to it before'
    return this
  }

  #takes(): boolean {
    return this.#overflow === undefined && this.#shunned === undefined && this.state !== 'ended'
  }

  /**
   * Sends the gathered frames once they reach `EARLY_BYTES`, so that the other side can work on them while this turn goes on.
   * Returns how many bytes were sent. If a limit is exceeded, nothing is sent, and `flush` reports it.
   */
  flushEarly(limits: Limits): number {
    const sizeBytes = this.#outbox.length
    if (sizeBytes < EARLY_BYTES || this.state !== 'open' || this.#overflow !== undefined) return 0
    if (this.channel!.bufferedBytes + sizeBytes > limits.maxQueuedBytes) return 0
    this.#send()
    return sizeBytes
  }

  /** Sends what was gathered, if the connection is open. Returns a reason if the peer must be given up. */
  flush(limits: Limits): string | undefined {
    const hopeless = this.#overflow ?? this.#shunned
    if (hopeless !== undefined) return hopeless
    const sizeBytes = this.#outbox.length
    if (this.state !== 'open' || sizeBytes === 0) return undefined
    if (this.channel!.bufferedBytes + sizeBytes > limits.maxQueuedBytes) return 'queue full'
    this.#send()
    return undefined
  }

  #send(): void {
    for (const message of this.#outbox.take()) this.channel!.send(message)
  }

  /** Takes over the addresses, the waiting frames and the open questions of another peer object of the same process. */
  inherit(from: Peer): void {
    for (const address of from.addresses) this.addresses.add(address)
    this.#outbox.append(from.#outbox)
    this.#overflow ??= from.#overflow
    for (const ask of from.asks) this.asks.add(ask)
    from.asks.clear()
  }
}
