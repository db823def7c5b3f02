// Serves HTTP requests ahead of all messages: they are few, and a person, health check or load
// balancer is waiting. So even a master with 100,000 queued messages responds immediately.
//
// Requests may overtake messages, because they arrive over different connections and no order is
// guaranteed. Among themselves they stay in arrival order.

import { Fifo } from '../../base/fifo.ts'
import type { Clock } from '../clock.ts'
import type { Cell } from './cell.ts'

/**
 * How much time requests may take in each slice. Messages have a whole slice after that, so a flood of requests takes a third of the time
 * and cannot starve them. A single turn may take longer.
 */
const SHARE_MS = 2.5

export class Requests {
  readonly #clock: Clock
  /** The actors to which requests were sent, once for each request, in order. */
  readonly #cells = new Fifo<Cell>()
  #usedMs = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Whether any request is waiting. */
  get wait(): boolean {
    return this.#cells.length > 0
  }

  /** A request waits in the mailbox of a cell. */
  add(cell: Cell): void {
    this.#cells.push(cell)
  }

  /** Serves requests, and returns whether there were any. Their answers leave when the caller lets continuations run. */
  serve(): boolean {
    if (this.#cells.length === 0 || this.#usedMs >= SHARE_MS) return false
    const fromMs = this.#clock.now()
    let mustYield = false
    let usedMs = this.#usedMs
    while (!mustYield && this.#cells.length > 0 && usedMs < SHARE_MS) {
      const cell = this.#cells.shift()!
      mustYield = cell.serveRequest()
      cell.served()
      usedMs = this.#usedMs + this.#clock.now() - fromMs
    }
    this.#usedMs = usedMs
    return true
  }

  /** A new slice begins. */
  renew(): void {
    this.#usedMs = 0
  }
}
