// The common part of the three teams' schedulers: a day of the load to play, a queue of tasks, and a record of all work.

import {
  type Filters,
  type Offer,
  Scheduler,
  type SchedulerOptions,
  type TaskInfo,
  TaskQueue,
} from 'mesos-ts'
import type { Load, Team } from '../load.ts'
import type { Work } from '../measures.ts'

export interface TeamOptions extends SchedulerOptions {
  readonly load: Load
  /** When the day begins, by the clock of the scheduler. */
  readonly beginMs: number
}

/** Work as its scheduler sees it: it starts and ends. */
export interface OpenWork extends Work {
  startedMs: number | undefined
  endedMs: number | undefined
  lostMs: number
}

/** An offer that was too small is of no use until more is free on its agent. The master then offers that immediately, despite the filter. */
const LONG_FILTER: Filters = { refuse_seconds: 3_600 }

export abstract class TeamScheduler extends Scheduler {
  abstract readonly team: Team
  /** All work of the day until now. */
  readonly works: OpenWork[] = []
  protected readonly load: Load
  protected readonly queue = new TaskQueue(this)
  readonly #beginMs: number
  #tasks = 0

  constructor({ load, beginMs, ...options }: TeamOptions) {
    super(options)
    this.load = load
    this.#beginMs = beginMs
  }

  /** How many pieces of work are pending. */
  abstract get waiting(): number

  /** Time since the beginning of the day. */
  protected get nowMs(): number {
    return this.clock.now() - this.#beginMs
  }

  /** Calls `handle` with each event when its time has come. Events are in the order of their times. */
  protected play<E extends { readonly atMs: number }>(
    events: readonly E[],
    handle: (event: E) => void,
  ): void {
    let next = 0
    const go = (): void => {
      for (let event = events[next]; event && event.atMs <= this.nowMs; event = events[++next]) {
        handle(event)
      }
      const event = events[next]
      // A part of a millisecond may be too little to change the clock.
      if (event) this.delay(Math.ceil(event.atMs - this.nowMs), go)
    }
    this.delay(Math.max(0, -this.nowMs), go)
  }

  protected submit(): OpenWork {
    const { team } = this
    const work = {
      team,
      needs: this.load.needs[team],
      wantedMs: this.nowMs,
      startedMs: undefined,
      endedMs: undefined,
      lostMs: 0,
    }
    this.works.push(work)
    return work
  }

  /** Queues a task that runs for so long, or until it is killed. Returns its id. */
  protected addTask(name: string, durationMs?: number): string {
    const value = `${name}.${++this.#tasks}`
    const seconds = durationMs === undefined ? 'Infinity' : durationMs / 1_000
    const needs = { ...this.load.needs[this.team] }
    this.queue.add({ name, task_id: { value }, command: { value: `sleep ${seconds}` }, needs })
    return value
  }

  override launch(
    offers: Offer | readonly Offer[],
    tasks: readonly TaskInfo[],
    filters: Filters = LONG_FILTER,
  ): void {
    super.launch(offers, tasks, filters)
  }

  protected override offers(offers: readonly Offer[]): void {
    this.queue.launch(offers)
  }
}
