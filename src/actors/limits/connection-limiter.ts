// Limits the number of connections, for each host and for all hosts together.

export class ConnectionLimiter {
  readonly #maxPerHost: number
  readonly #maxTotal: number
  readonly #byHost = new Map<string, number>()
  #size = 0
  /** How many connections were refused. */
  refused = 0

  /** With `maxPerHost` below `maxTotal`, one host cannot use up all connections. */
  constructor(maxPerHost: number, maxTotal: number) {
    this.#maxPerHost = maxPerHost
    this.#maxTotal = maxTotal
  }

  get size(): number {
    return this.#size
  }

  /**
   * Counts a connection and returns an idempotent function that releases it; undefined if a limit
   * is reached.
   */
  acquire(host: string): (() => void) | undefined {
    const count = this.#byHost.get(host) ?? 0
    if (count >= this.#maxPerHost || this.#size >= this.#maxTotal) {
      this.refused++
      return undefined
    }
    this.#byHost.set(host, count + 1)
    this.#size++
    let released = false
    return () => {
      if (released) return
      released = true
      this.#size--
      const remaining = this.#byHost.get(host)! - 1
      if (remaining === 0) this.#byHost.delete(host)
      else this.#byHost.set(host, remaining)
    }
  }
}

/** The host in a socket's `host:port`. */
export const hostOf = (remote: string): string => remote.replace(/:\d+$/, '')
