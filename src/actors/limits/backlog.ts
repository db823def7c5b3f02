// Counts the messages of other processes that wait in mailboxes here, for each process that sent them. If more wait
// from a process than its limit, nothing more is read from that process until they are served; reading from the others
// goes on. No turn ever waits for something to be read, so the number of waiting messages always goes down.
//
// Two limits hold for each peer. The third holds for all peers together: above it, nothing is read from a peer that
// uses more than its share of the limit; above twice the limit, nothing is read from any peer with waiting messages. So
// the total stays bounded, however many peers send.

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
  /** Whether nothing is read from the peer because of its backlog. */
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

  /** Called after a message of a peer, when all that could be served at once has been served. */
  came(load: Load): void {
    if (load.events === 0 || load.paused || !this.#isAbove(load, 1)) return
    load.pause(true)
    this.#paused.add(load)
    this.pauses++
  }

  /** Called after events were served. Reading goes on from peers with few waiting messages. */
  review(): void {
    for (const load of this.#paused) {
      if (load.events > 0 && this.#isAbove(load, RESUME_AT)) continue
      this.forget(load)
      load.pause(false)
    }
  }

  /** Forgets a peer that is gone. Its waiting messages still count for the total. */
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
