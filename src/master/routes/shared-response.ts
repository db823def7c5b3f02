// Responses that are expensive in a large cluster, such as `/state`. All waiting requests share one
// response, which is never older than the request. The master handles other events between the
// steps of building it, and pauses afterwards.

import { runSteps, type Steps } from '../../base/steps.ts'
import type { MasterContext } from '../state/context.ts'
import { inSlices } from './slices.ts'

/**
 * After a response was built, the next waits this many times the build time, so that polling takes
 * at most a fifth of the time.
 */
const IDLE_FACTOR = 4
/**
 * Upper limit of that wait. On a loaded host a response takes long even if it needs little CPU
 * time.
 */
const MAX_IDLE_MS = 200

type Context = Pick<MasterContext, 'monotonicMs' | 'delay' | 'state' | 'metrics'>

export class SharedResponse<T> {
  readonly #m: Context
  readonly #make: () => Steps<T>
  #last: { readonly version: number; readonly value: T; readonly madeAtMs: number } | undefined
  #tookMs = 0
  /** Callbacks of the requests that wait for the answer that is being made. */
  #waiting: ((value: T) => void)[] = []

  constructor(m: Context, make: () => Steps<T>) {
    this.#m = m
    this.#make = make
  }

  /** The answer for the present state. */
  get(): Promise<T> {
    return new Promise(resolve => this.take(resolve))
  }

  /** Calls `use` in a turn in which the answer matches the current state. */
  take(use: (value: T) => void): void {
    const isCurrent = this.#last?.version === this.#m.state.version
    if (isCurrent || this.#waiting.length > 0) this.#m.metrics.count('http_cache_hits')
    if (isCurrent) return use(this.#last!.value)
    if (this.#waiting.push(use) > 1) return
    const sinceMs = this.#last
      ? this.#m.monotonicMs() - this.#last.madeAtMs
      : Number.POSITIVE_INFINITY
    const idleMs = Math.min(this.#tookMs * IDLE_FACTOR, MAX_IDLE_MS) - sinceMs
    this.#tookMs = 0
    if (idleMs >= 1) this.#m.delay(idleMs, () => this.#work())
    else this.#work()
  }

  #work(): void {
    inSlices(this.#m, this.#make(), {
      spent: ms => {
        this.#tookMs += ms
      },
      ended: (value, hasPaused) => this.#deliver(hasPaused ? this.#rebuild() : value),
    })
  }

  /**
   * Rebuilds the response without pauses, so that it shows one consistent state. This is fast,
   * since encoded records are cached.
   */
  #rebuild(): T {
    const startMs = this.#m.monotonicMs()
    const value = runSteps(this.#make())
    this.#tookMs += this.#m.monotonicMs() - startMs
    return value
  }

  #deliver(value: T): void {
    this.#last = { version: this.#m.state.version, value, madeAtMs: this.#m.monotonicMs() }
    const waiting = this.#waiting
    this.#waiting = []
    for (const use of waiting) use(value)
  }
}
