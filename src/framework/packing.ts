// Fits tasks into offers, and builds their TaskInfos. Pure.

import type { Offer } from '../messages/offer.ts'
import type { ExecutorInfo, TaskInfo } from '../messages/task.ts'
import { assert } from '../base/assert.ts'
import { Resources } from '../resources/resources.ts'

/** Amounts by name: units of a scalar, how many of a range or set. `{ cpus: 0.5, mem: 128, ports: 2 }`; mem in MB. */
export type Needs = Readonly<Record<string, number>>

/** An executor that is to be started with the first task on an agent. */
export type ExecutorRequest = Omit<ExecutorInfo, 'resources'> & { readonly needs: Needs }

/** A TaskInfo without an agent and without resources of an offer: both are assigned when the task is placed. */
export type TaskRequest = Omit<TaskInfo, 'agent_id' | 'resources' | 'executor'> & {
  readonly needs: Needs
  readonly executor?: ExecutorRequest
}

/** Result of packing. `rest` has the requests that did not fit, in their original order. */
export interface Packed<R extends TaskRequest = TaskRequest> {
  readonly tasks: TaskInfo[]
  readonly rest: R[]
}

type Offers = Offer | readonly Offer[]

const listOf = (offers: Offers): readonly Offer[] =>
  Array.isArray(offers) ? (offers as readonly Offer[]) : [offers as Offer]

/** Whether an offer, or several offers of one agent together, contain enough resources for `needs`. */
export function fits(offers: Offers, needs: Needs): boolean {
  return new Space(offers).resources.find(needs) !== undefined
}

/** Builds the TaskInfo for this offer's agent, with resources from the offer; undefined if the task does not fit. */
export function taskFromOffer(offers: Offers, request: TaskRequest): TaskInfo | undefined {
  return new Space(offers).place(request)
}

/**
 * Puts as many tasks as fit into an offer (or several offers of one agent), in order. A task that does not fit is skipped, so that a big task does
 * not block small ones. An executor's own needs are counted once per agent.
 */
export function pack<R extends TaskRequest>(offers: Offers, requests: readonly R[]): Packed<R> {
  const space = new Space(offers)
  const tasks: TaskInfo[] = []
  const rest: R[] = []
  // Free resources only shrink here, so a task at least as large as one that did not fit is skipped unchecked. Most waiting tasks are alike, so this
  // saves thousands of checks.
  const tooLarge: Needs[] = []
  for (const request of requests) {
    const isTooLarge = tooLarge.some(needs => isAsLarge(request.needs, needs))
    const task = isTooLarge ? undefined : space.place(request)
    if (task) tasks.push(task)
    else {
      rest.push(request)
      if (!isTooLarge && !request.executor && tooLarge.length < MAX_REMEMBERED)
        tooLarge.push(request.needs)
    }
  }
  return { tasks, rest }
}

/** How many sizes of tasks that did not fit are remembered. Comparing with more would take longer than checking the offer. */
const MAX_REMEMBERED = 8

const isAsLarge = (needs: Needs, other: Needs): boolean =>
  Object.keys(other).every(name => (needs[name] ?? 0) >= other[name]!)

/** Free part of an agent's offers while tasks are put into them. */
export class Space {
  resources: Resources
  /** The first of the offers. */
  readonly offer: Offer
  readonly #executors: Set<string>

  constructor(offers: Offers) {
    const list = listOf(offers)
    const [first] = list
    assert(first, 'there is an offer')
    assert(
      list.every(offer => offer.agent_id.value === first.agent_id.value),
      'offers that are used together must be of one agent',
    )
    this.offer = first
    this.resources = Resources.sum(list.map(offer => Resources.of(offer.resources)))
    this.#executors = new Set(
      list.flatMap(offer => (offer.executor_ids ?? []).map(({ value }) => value)),
    )
  }

  place({ needs, executor, ...info }: TaskRequest): TaskInfo | undefined {
    let left = this.resources
    let executorInfo: ExecutorInfo | undefined
    if (executor) {
      executorInfo = this.#executorInfo(executor)
      if (!this.#executors.has(executor.executor_id.value)) {
        const wanted = Resources.of(executorInfo.resources)
        if (!left.contains(wanted)) return undefined
        left = left.subtract(wanted)
      }
    }
    const taken = left.find(needs)
    if (!taken) return undefined
    this.resources = left.subtract(taken)
    if (executor) this.#executors.add(executor.executor_id.value)
    return {
      ...info,
      agent_id: this.offer.agent_id,
      resources: taken.list(),
      ...(executorInfo && { executor: executorInfo }),
    }
  }

  /** Returns the same ExecutorInfo for the same agent and role, because the master refuses a second task whose ExecutorInfo differs. */
  #executorInfo({ needs, ...info }: ExecutorRequest): ExecutorInfo {
    const { allocation_info } = this.offer
    const resources = Object.entries(needs).map(([name, value]) => ({
      name,
      type: 'SCALAR' as const,
      scalar: { value },
      ...(allocation_info && { allocation_info }),
    }))
    return { ...info, resources }
  }
}
