// A queue of long work for HTTP requests: one job runs at a time, in slices.

import type { Steps } from '../../base/steps.ts'
import type { MasterContext } from '../books/context.ts'
import { inSlices } from './slices.ts'

/** Each millisecond of work calls for this many milliseconds of rest. So all requests together get about a fifth of the time. */
const REST = 4
/** How much rest may be owed before the queue counts as busy. So short work may follow other work at once. */
const CREDIT_MS = 200

export class Portions {
  readonly #m: Pick<MasterContext, 'steadyMs' | 'delay'>
  readonly #waiting: (() => void)[] = []
  #isWorking = false
  #paidAtMs = 0

  constructor(m: Pick<MasterContext, 'steadyMs' | 'delay'>) {
    this.#m = m
  }

  /** Whether more than a fifth of the time was spent on such work lately. Then an answer of a moment ago is good enough. */
  get isBusy(): boolean {
    return this.#paidAtMs - this.#m.steadyMs() > CREDIT_MS
  }

  /** Runs a job when all earlier jobs have ended. Short work is done in this turn. */
  async run<T>(make: () => Steps<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      this.#waiting.push(() => this.#work(settling(make, resolve, reject)))
      this.#next()
    })
  }

  #next(): void {
    if (this.#isWorking) return
    const work = this.#waiting.shift()
    if (!work) return
    this.#isWorking = true
    work()
  }

  #work(steps: Steps<void>): void {
    inSlices(this.#m, steps, {
      spent: ms => {
        this.#paidAtMs = Math.max(this.#paidAtMs, this.#m.steadyMs()) + REST * ms
      },
      ended: () => {
        this.#isWorking = false
        // Many short pieces of work in one turn would keep all others waiting as long as a long one.
        if (this.#waiting.length > 0) this.#m.delay(0, () => this.#next())
      },
    })
  }
}

function* settling<T>(
  make: () => Steps<T>,
  resolve: (value: T) => void,
  reject: (error: unknown) => void,
): Steps<void> {
  try {
    resolve(yield* make())
  } catch (error) {
    reject(error)
  }
}
