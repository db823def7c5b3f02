// Backpressure: counts each peer's messages that wait in local mailboxes. Above a peer's limit,
// reading from that peer pauses until they are handled. No turn blocks on a read, so the backlog
// always drains.
//
// Two limits apply to each peer, and a third to all peers together. Above the third, peers that
// exceed their share are paused; above twice that, all peers with queued messages are. So the total
// is bounded for any number of peers.

export interface BacklogLimits {
  /** How many events of one peer may wait in mailboxes. */
  readonly maxWaitingEvents: number
  /**
   * How many bytes the waiting messages of one peer may take. A message counts whole until its last event is served.
   */
  readonly maxWaitingBytes: number
  /** How many bytes the waiting messages of all peers may take. */
  readonly maxTotalWaitingBytes: number
}

/** Reading pauses above a limit, and resumes below this fraction of the limit. */
const RESUME_AT = 0.2

/** The waiting messages of one peer. */
export class Load {
  events = 0
  bytes = 0
  /** Whether reading from the peer is paused because of its backlog. */
  paused = false
  readonly #pause: (paused: boolean) => void

  constructor(pause: (paused: boolean) => void) {
    this.#pause = pause
  }

  pause(paused: boolean): void {
    if (paused === this.paused) return
    this.paused = paused
    this.#pause(paused)
  }
}

/** Counts one network message against its peer's backlog. Its bytes stay in memory until the last of its events is served. */
export class Charge {
  readonly #backlog: Backlog
  readonly #load: Load
  readonly #bytes: number
  #left = 0

  constructor(backlog: Backlog, load: Load, bytes: number) {
    this.#backlog = backlog
    this.#load = load
    this.#bytes = bytes
  }

  /** One more event of the message waits. */
  add(): void {
    this.#load.events++
    this.#backlog.events++
    if (this.#left++ > 0) return
    this.#load.bytes += this.#bytes
    this.#backlog.bytes += this.#bytes
  }

  /** One event of the message was served, or dropped. */
  served(): void {
    this.#load.events--
    this.#backlog.events--
    if (--this.#left > 0) return
    this.#load.bytes -= this.#bytes
    this.#backlog.bytes -= this.#bytes
  }
}

export class Backlog {
  readonly #limits: BacklogLimits
  readonly #peers: () => number
  readonly #paused = new Set<Load>()
  /** The waiting events and bytes of all peers. */
  events = 0
  bytes = 0
  /** How often reading from a peer was stopped. */
  pauses = 0

  /** `peers` returns the number of peers, who share the limit for all. */
  constructor(limits: BacklogLimits, peers: () => number) {
    this.#limits = limits
    this.#peers = peers
  }

  /** Number of peers from which reading is paused. */
  get paused(): number {
    return this.#paused.size
  }

  /**
   * Pauses the peer if its backlog is too large. Called after each of its messages has been
   * dispatched.
   */
  pauseIfAbove(load: Load): void {
    if (load.events === 0 || load.paused || !this.#isAbove(load, 1)) return
    load.pause(true)
    this.#paused.add(load)
    this.pauses++
  }

  /** Resumes peers whose backlog has shrunk. Called after events were handled. */
  resumeDrained(): void {
    for (const load of this.#paused) {
      if (load.events > 0 && this.#isAbove(load, RESUME_AT)) continue
      this.forget(load)
      load.pause(false)
    }
  }

  /** Removes a disconnected peer. Its queued messages still count towards the total. */
  forget(load: Load): void {
    this.#paused.delete(load)
  }

  #isAbove(load: Load, part: number): boolean {
    const { maxWaitingEvents, maxWaitingBytes, maxTotalWaitingBytes } = this.#limits
    if (load.events > maxWaitingEvents * part || load.bytes > maxWaitingBytes * part) return true
    if (this.bytes <= maxTotalWaitingBytes) return false
    const share = maxTotalWaitingBytes / Math.max(1, this.#peers())
    return this.bytes > 2 * maxTotalWaitingBytes || load.bytes > share * part
  }
}
