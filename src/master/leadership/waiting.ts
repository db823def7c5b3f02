// Messages that arrive while the registry is being read. They are handled when this master leads.

import type { Pid } from '../../actors/pid.ts'

/** Maximum number of waiting messages. Further ones are dropped, and their senders repeat them. */
const MOST = 10_000

export class Waiting {
  #all: { readonly from: Pid; readonly run: () => unknown }[] = []

  /** Queues a message. False if the queue is full. */
  add(from: Pid, run: () => unknown): boolean {
    if (this.#all.length >= MOST) return false
    this.#all.push({ from, run })
    return true
  }

  /** Drops the messages of a sender that has disconnected. */
  forget(gone: Pid): void {
    this.#all = this.#all.filter(({ from }) => from !== gone)
  }

  take(): (() => unknown)[] {
    return this.#all.splice(0).map(({ run }) => run)
  }
}
