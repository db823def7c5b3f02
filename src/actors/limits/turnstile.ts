// Limits the number of connections, for each host and for all hosts together.

export class Turnstile {
  readonly #mostOfOne: number
  readonly #most: number
  readonly #byHost = new Map<string, number>()
  #inside = 0
  /** How many connections were refused. */
  refused = 0

  /** With `maxPerHost` below `maxTotal`, one host cannot use up all connections. */
  constructor(mostOfOne: number, most: number) {
    this.#mostOfOne = mostOfOne
    this.#most = most
  }

  get inside(): number {
    return this.#inside
  }

  /**
   * Counts a connection and returns an idempotent function that releases it; undefined if a limit
   * is reached.
   */
  enter(host: string): (() => void) | undefined {
    const count = this.#byHost.get(host) ?? 0
    if (count >= this.#mostOfOne || this.#inside >= this.#most) {
      this.refused++
      return undefined
    }
    this.#byHost.set(host, count + 1)
    this.#inside++
    let left = false
    return () => {
      if (left) return
      left = true
      this.#inside--
      const rest = this.#byHost.get(host)! - 1
      if (rest === 0) this.#byHost.delete(host)
      else this.#byHost.set(host, rest)
    }
  }
}

/** The host in a socket's `host:port`. */
export const hostOf = (remote: string): string => remote.replace(/:\d+$/, '')
