// Subscribers to the events of the service.

import type { ServiceEvent } from '../state/events.ts'

type Heard = (event: ServiceEvent) => void

export class Listeners {
  readonly #listeners = new Set<Heard>()
  readonly #nowMs: () => number

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs
  }

  /** Calls back for each event, until the returned function is called. */
  add(heard: Heard): () => void {
    this.#listeners.add(heard)
    return () => this.#listeners.delete(heard)
  }

  readonly tell = (...events: readonly ServiceEvent[]): void => {
    if (this.#listeners.size === 0) return
    const timestamp = new Date(this.#nowMs()).toISOString()
    for (const event of events) for (const heard of this.#listeners) heard({ ...event, timestamp })
  }
}
