// Aborts a transfer that stalls or is cancelled.

import type { Readable } from 'node:stream'
import { messageOf } from '../../../base/errors.ts'
import { explained } from './explained.ts'

export interface PaceLimits {
  /** In each such interval a server has to send `minBytes`. */
  readonly stallMs: number
  /** With a minimum above 1, a server that sends a byte now and then cannot occupy the agent for ever. */
  readonly leastBytes: number
}

/** Stall timeout of one transfer. Only time spent waiting for the server counts, not the time that the reader needs to write the bytes. */
export class Pace {
  /** Aborted when the transfer is over, for any reason: whatever belongs to it has to end then. */
  readonly signal: AbortSignal
  readonly #own = new AbortController()
  readonly #stop: AbortSignal
  readonly #limits: PaceLimits
  #leftMs: number
  #bytes = 0

  /** `stop` cancels the transfer. */
  constructor(limits: PaceLimits, stop: AbortSignal) {
    this.signal = this.#own.signal
    this.#stop = stop
    this.#limits = limits
    this.#leftMs = limits.stallMs
    if (stop.aborted) this.#giveUp()
    else stop.addEventListener('abort', this.#giveUp)
  }

  readonly #giveUp = (): void => this.#own.abort(this.#stop.reason)

  /** How long the server may still take for its next bytes. */
  get leftMs(): number {
    return this.#leftMs
  }

  /** To be called when the transfer is over: closes its connections. */
  end(): void {
    this.#stop.removeEventListener('abort', this.#giveUp)
    this.#own.abort()
  }

  /** Waits for `work`, which must settle when `signal` is aborted. Rejects with a `Stalled` if the server takes too long. */
  async during<T>(work: Promise<T>): Promise<T> {
    const { stallMs, leastBytes } = this.#limits
    const since = performance.now()
    const what = leastBytes > 1 ? 'too little data' : 'no data'
    const timer = setTimeout(
      () => this.#own.abort(new Stalled(`received ${what} in ${stallMs / 1_000} s`)),
      Math.max(1, this.#leftMs),
    )
    try {
      return await work
    } catch (error) {
      throw this.signal.aborted ? this.signal.reason : explained(error)
    } finally {
      clearTimeout(timer)
      this.#leftMs -= performance.now() - since
    }
  }

  /** Yields the chunks of a stream, which it destroys at the end. */
  async *read(stream: Readable): AsyncGenerator<Buffer> {
    // A stream that is destroyed early may emit an error when nobody listens any more.
    stream.on('error', () => {})
    const chunks = stream[Symbol.asyncIterator]() as AsyncIterator<Buffer>
    try {
      for (;;) {
        const next = await this.during(chunks.next()).catch(this.#fail)
        if (next.done) return
        this.#moved(next.value.length)
        yield next.value
      }
    } finally {
      stream.destroy()
    }
  }

  readonly #fail = (error: unknown): never => {
    throw this.signal.aborted ? error : new Broken(messageOf(error), { cause: error })
  }

  #moved(bytes: number): void {
    this.#bytes += bytes
    if (this.#bytes < this.#limits.leastBytes) return
    this.#bytes = 0
    this.#leftMs = this.#limits.stallMs
  }
}

/** The server took too long. */
export class Stalled extends Error {}

/** A stream failed before its end. */
export class Broken extends Error {}
