// The job scheduler's state in memory, and its pending changes for the store. Callers must store a
// change before they act on it.

import type { Change, Tables } from '../../failover/store.ts'
import { type Job, sizeOf } from '../definition/job.ts'
import { parseSchedule, type Schedule, ScheduleError } from '../schedule/schedule.ts'
import type { Position } from './due.ts'
import { type Edge, edgeKey } from './parents.ts'
import { isOpen, keyOf, type Run } from './run.ts'

/** An event that is reported to users: in the log, and sometimes as a notice to a job's owners. */
export interface JobEvent {
  readonly kind: 'failed' | 'disabled' | 'deleted' | 'skipped' | 'merged' | 'warning'
  readonly job: Job
  readonly message: string
  /** The last attempt of a job that has failed. */
  readonly run?: Run
}

export interface PendingChanges {
  readonly changes: readonly Change[]
  readonly events: readonly JobEvent[]
  /** The earliest due time or retry time in the changes. */
  readonly soonestMs: number
  /** A run waits for an offer. */
  readonly hasNewWork: boolean
}

export class JobState {
  readonly #jobs = new Map<string, Job>()
  readonly #schedules = new Map<string, Schedule>()
  readonly #positions = new Map<string, Position>()
  readonly #edges = new Map<string, Edge>()
  readonly #children = new Map<string, Set<string>>()
  /** Runs by job, then by key, in order of creation. */
  readonly #runs = new Map<string, Map<string, Run>>()
  readonly #open = new Map<string, Run>()
  readonly #changes = new Map<string, Change>()
  #events: JobEvent[] = []
  #soonestMs = Infinity
  #hasNewWork = false
  #jobBytes = 0

  constructor(tables: Tables) {
    for (const [name, job] of entries<Job>(tables, 'jobs')) this.#indexJob(name, job)
    for (const [name, position] of entries<Position>(tables, 'positions')) {
      this.#positions.set(name, position)
    }
    for (const [key, edge] of entries<Edge>(tables, 'edges')) this.#edges.set(key, edge)
    const runs = entries<Run>(tables, 'runs').map(([, run]) => run)
    for (const run of runs.sort((a, b) => a.dueMs - b.dueMs || a.attempt - b.attempt)) {
      this.#indexRun(run)
    }
  }

  get jobs(): ReadonlyMap<string, Job> {
    return this.#jobs
  }

  /** Total size of all definitions. */
  get jobBytes(): number {
    return this.#jobBytes
  }

  /** The runs of all jobs that have not ended. */
  get open(): ReadonlyMap<string, Run> {
    return this.#open
  }

  scheduleOf(name: string): Schedule | undefined {
    return this.#schedules.get(name)
  }

  positionOf(name: string): Position {
    return this.#positions.get(name) ?? {}
  }

  edgesOf({ name, parents = [] }: Job): Edge[] {
    return parents.map(parent => this.#edges.get(edgeKey(parent, name)) ?? [])
  }

  childrenOf(name: string): Job[] {
    return [...(this.#children.get(name) ?? [])].map(child => this.#jobs.get(child)!)
  }

  /** The runs of a job, the oldest first. */
  runsOf(name: string): Run[] {
    return [...(this.#runs.get(name)?.values() ?? [])]
  }

  openOf(name: string): Run[] {
    return this.runsOf(name).filter(isOpen)
  }

  run(job: string, key: string): Run | undefined {
    return this.#runs.get(job)?.get(key)
  }

  setJob(job: Job): void {
    const old = this.#jobs.get(job.name)
    if (old === job) return
    if (old?.parents && old.parents !== job.parents) {
      const kept = new Set(job.parents)
      for (const parent of old.parents) if (!kept.has(parent)) this.#removeEdge(parent, job.name)
    }
    if (job.schedule === undefined) this.#removePosition(job.name)
    this.#indexJob(job.name, job)
    this.#change('jobs', job.name, job)
  }

  setPosition(name: string, position: Position): void {
    this.#positions.set(name, position)
    this.#soonestMs = Math.min(this.#soonestMs, position.nextMs ?? Infinity)
    this.#change('positions', name, position)
  }

  setEdges({ name, parents = [] }: Job, edges: readonly Edge[]): void {
    for (const [i, parent] of parents.entries()) {
      const edge = edges[i] ?? []
      if (edge.length === 0) {
        this.#removeEdge(parent, name)
        continue
      }
      if (edge === this.#edges.get(edgeKey(parent, name))) continue
      this.#edges.set(edgeKey(parent, name), edge)
      this.#change('edges', edgeKey(parent, name), edge)
    }
  }

  setRun(run: Run): void {
    this.#indexRun(run)
    this.#hasNewWork ||= run.state === 'queued'
    this.#soonestMs = Math.min(this.#soonestMs, run.notBeforeMs ?? Infinity)
    this.#change('runs', keyOf(run), run)
  }

  removeRun(run: Run): void {
    this.#runs.get(run.job)?.delete(keyOf(run))
    this.#open.delete(keyOf(run))
    this.#change('runs', keyOf(run))
  }

  /** Removes a job with its runs, position and edges. */
  removeJob(name: string): void {
    for (const run of this.runsOf(name)) this.removeRun(run)
    for (const parent of this.#jobs.get(name)?.parents ?? []) {
      this.#removeEdge(parent, name)
      this.#children.get(parent)?.delete(name)
    }
    this.#removePosition(name)
    this.#runs.delete(name)
    this.#jobBytes -= sizeOf(this.#jobs.get(name))
    this.#jobs.delete(name)
    this.#schedules.delete(name)
    this.#children.delete(name)
    this.#change('jobs', name)
  }

  emit(events: JobEvent): void {
    this.#events.push(events)
  }

  /** The changes and events since the last call. */
  take(): PendingChanges {
    const taken = {
      changes: [...this.#changes.values()],
      events: this.#events,
      soonestMs: this.#soonestMs,
      hasNewWork: this.#hasNewWork,
    }
    this.#changes.clear()
    this.#events = []
    this.#soonestMs = Infinity
    this.#hasNewWork = false
    return taken
  }

  #indexJob(name: string, job: Job): void {
    const old = this.#jobs.get(name)
    this.#jobs.set(name, job)
    this.#jobBytes += sizeOf(job) - sizeOf(old)
    if (job.parents !== old?.parents) {
      for (const parent of old?.parents ?? []) this.#children.get(parent)?.delete(name)
      for (const parent of job.parents ?? []) {
        this.#children.set(parent, (this.#children.get(parent) ?? new Set()).add(name))
      }
    }
    const { schedule, scheduleTimeZone } = job
    if (schedule === undefined) this.#schedules.delete(name)
    else if (schedule !== old?.schedule || scheduleTimeZone !== old.scheduleTimeZone) {
      const read = parseStoredSchedule(schedule, scheduleTimeZone)
      if (read) this.#schedules.set(name, read)
    }
  }

  #indexRun(run: Run): void {
    const key = keyOf(run)
    const runs = this.#runs.get(run.job) ?? new Map<string, Run>()
    this.#runs.set(run.job, runs.set(key, run))
    if (isOpen(run)) this.#open.set(key, run)
    else this.#open.delete(key)
  }

  #removePosition(name: string): void {
    if (this.#positions.delete(name)) this.#change('positions', name)
  }

  #removeEdge(parent: string, child: string): void {
    const key = edgeKey(parent, child)
    if (this.#edges.delete(key)) this.#change('edges', key)
  }

  /** A later change of a record replaces an earlier one. */
  #change(table: string, key: string, value?: unknown): void {
    this.#changes.set(`${table} ${key}`, { table, key, ...(value !== undefined && { value }) })
  }
}

function entries<T>(tables: Tables, name: string): [string, T][] {
  return [...(tables.get(name) ?? [])] as [string, T][]
}

/**
 * A stored schedule was valid once, but a newer system may lack its time zone. The job is then
 * retained but never due.
 */
function parseStoredSchedule(text: string, zone: string): Schedule | undefined {
  try {
    return parseSchedule(text, zone, 0)
  } catch (error) {
    if (error instanceof ScheduleError) return undefined
    throw error
  }
}
