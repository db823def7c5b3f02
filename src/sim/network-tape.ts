// Records the random delays and losses of a network, link by link, so that another run, with changed code, meets the same network.

/** One direction between two processes: `10.0.0.1:5050>10.0.1.1:5051`. */
export type Link = string

/** Delays and losses of the messages in one direction. Plain data, which can be stored as JSON. */
export interface LinkTape {
  /** The delay of each message that arrived, in order. */
  readonly delaysMs: number[]
  /** Numbers, from 0, of the messages that a rule dropped. */
  readonly lost: number[]
}

export type NetworkTape = Record<Link, LinkTape>

interface Progress {
  readonly tape: LinkTape
  delays: number
  sends: number
  losses: number
}

/** Writes a tape. */
export class Recorder {
  readonly tape: NetworkTape = {}
  readonly #sends = new Map<Link, number>()

  arrives(link: Link, delayMs: number): void {
    this.#of(link).delaysMs.push(delayMs)
  }

  sent(link: Link, lost: boolean): void {
    const nth = this.#sends.get(link) ?? 0
    this.#sends.set(link, nth + 1)
    if (lost) this.#of(link).lost.push(nth)
  }

  #of(link: Link): LinkTape {
    return (this.tape[link] ??= { delaysMs: [], lost: [] })
  }
}

/** Reads a tape. Past its end, and for links that are not on it, delays and losses are random again. */
export class Player {
  readonly #links: ReadonlyMap<Link, Progress>

  constructor(tape: NetworkTape) {
    this.#links = new Map(
      Object.entries(tape).map(([link, one]) => [
        link,
        { tape: one, delays: 0, sends: 0, losses: 0 },
      ]),
    )
  }

  /** Delay of a link's next message. */
  delayMs(link: Link): number | undefined {
    const at = this.#links.get(link)
    return at?.tape.delaysMs[at.delays++]
  }

  /** Whether the next message of a link is lost. */
  isLost(link: Link): boolean {
    const at = this.#links.get(link)
    if (!at || at.tape.lost[at.losses] !== at.sends++) return false
    at.losses++
    return true
  }
}
