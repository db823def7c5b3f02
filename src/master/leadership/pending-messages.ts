// Messages that arrive while the registry is being read. They are handled when this master leads.

import type { Pid } from '../../actors/pid.ts'

/** Maximum number of waiting messages. Further ones are dropped, and their senders repeat them. */
const MAX_MESSAGES = 10_000

export class PendingMessages {
  #all: { readonly from: Pid; readonly run: () => unknown }[] = []

  /** Queues a message. False if the queue is full. */
  add(from: Pid, run: () => unknown): boolean {
    if (this.#all.length >= MAX_MESSAGES) return false
    this.#all.push({ from, run })
    return true
  }

  /** Drops the messages of a sender that has disconnected. */
  dropFrom(sender: Pid): void {
    this.#all = this.#all.filter(({ from }) => from !== sender)
  }

  take(): (() => unknown)[] {
    return this.#all.splice(0).map(({ run }) => run)
  }
}
