// Counts of a framework's calls, events, offers and terminated tasks.

import { OfferOperation } from '../../messages/operation.ts'
import { Call, Event } from '../../messages/scheduler-api.ts'
import { isTerminal, TASK_STATES, type TaskState } from '../../messages/status.ts'

const typesOf = <T>(
  options: readonly { readonly entries: { readonly type: { readonly literal: T } } }[],
): readonly T[] => options.map(({ entries }) => entries.type.literal)

const CALLS: readonly Call['type'][] = typesOf(Call.options)
const EVENTS: readonly Event['type'][] = typesOf(Event.options)
const OPERATIONS: readonly OfferOperation['type'][] = typesOf(OfferOperation.options)
const ENDS = TASK_STATES.filter(isTerminal)
const OFFERS = ['sent', 'accepted', 'declined', 'rescinded'] as const

/** Counts by name. Every name is there from the start, since dashboards miss a metric that only appears with its first event. */
export class Tally<K extends string> {
  readonly #counts: Map<K, number>

  constructor(names: readonly K[]) {
    this.#counts = new Map(names.map(name => [name, 0]))
  }

  add(name: K, by = 1): void {
    this.#counts.set(name, (this.#counts.get(name) ?? 0) + by)
  }

  get total(): number {
    let total = 0
    for (const count of this.#counts.values()) total += count
    return total
  }

  *[Symbol.iterator](): IterableIterator<readonly [K, number]> {
    yield* this.#counts
  }
}

export class FrameworkCounts {
  readonly calls = new Tally(CALLS)
  readonly events = new Tally(EVENTS)
  readonly operations = new Tally(OPERATIONS)
  readonly offers = new Tally(OFFERS)
  readonly ends = new Tally<TaskState>(ENDS)
}
