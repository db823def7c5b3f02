// The job scheduler's state and API without a cluster. Tests advance the clock and end tasks.

import { bodyText, type HttpRequest, type HttpResponse } from '../../src/actors/http.ts'
import { handleRequest } from '../../src/jobs/api/handlers.ts'
import type { ApiContext } from '../../src/jobs/api/context.ts'
import type { Job } from '../../src/jobs/definition/job.ts'
import { readJob } from '../../src/jobs/definition/read-job.ts'
import { JobState, type PendingChanges } from '../../src/jobs/runs/state.ts'
import { postJob } from '../../src/jobs/runs/jobs.ts'
import type { End } from '../../src/jobs/runs/outcome.ts'
import { RunLifecycle, type LifecycleOptions } from '../../src/jobs/runs/lifecycle.ts'
import { keyOf, type Run } from '../../src/jobs/runs/run.ts'

export const SECOND = 1_000
export const MINUTE = 60 * SECOND
export const HOUR = 60 * MINUTE
export const START = Date.parse('2026-01-01T00:00:00Z')
export const HOURLY = 'R/2026-01-01T00:00:00Z/PT1H'
/** A schedule that is not due in any test. */
export const LATER = 'R/2030-01-01T00:00:00Z/P1D'

const DEFAULTS = { epsilon: 'PT60S', cpus: 0.1, mem: 128, disk: 256, user: 'root' }

/** A job named `a`, unless `json` says otherwise. */
export const jobOf = (json: object = {}, nowMs = START): Job =>
  readJob({ name: 'a', ...json }, DEFAULTS, nowMs)

export const runOf = (more: Partial<Run> = {}): Run => ({
  job: 'a',
  dueMs: START,
  attempt: 0,
  failures: 0,
  drops: 0,
  roots: { a: START },
  cause: 'schedule',
  state: 'queued',
  ...more,
})

export function requestOf(method: string, path: string, body: unknown = ''): HttpRequest {
  const { pathname, searchParams: query } = new URL(path, 'http://scheduler')
  const text = typeof body === 'string' ? body : JSON.stringify(body)
  return { method, path: pathname, query, headers: {}, body: new TextEncoder().encode(text) }
}

export class JobFixture implements ApiContext {
  readonly jobState = new JobState(new Map())
  readonly lifecycle: RunLifecycle
  readonly defaults = DEFAULTS
  readonly historyLimit = 3
  readonly leader = 'leader:4400'
  readonly cluster = { frameworkId: 'F1' }
  isConnected = true
  atMs = START
  /** `save` and `kill KEY`, in their order. */
  readonly effects: string[] = []
  /** Results of each `save`. */
  readonly saved: PendingChanges[] = []

  constructor(options: Partial<LifecycleOptions> = {}) {
    const usual = { retryMs: MINUTE, disableAfter: 0, catchUp: 'once', historyLimit: 20 } as const
    this.lifecycle = new RunLifecycle(this.jobState, { ...usual, ...options })
  }

  nowMs(): number {
    return this.atMs
  }

  whyNoAgent(): undefined {
    return undefined
  }

  save(): Promise<void> {
    this.saved.push(this.jobState.take())
    this.effects.push('save')
    return Promise.resolve()
  }

  kill(run: Run): void {
    this.effects.push(`kill ${keyOf(run)}`)
  }

  /** Adds or replaces a job, and starts its due runs. */
  post(json: object = {}): this {
    const job = jobOf(json, this.atMs)
    postJob(this.jobState, job, this.atMs)
    this.lifecycle.advanceJob(job.name, this.atMs)
    return this
  }

  job(name = 'a'): Job {
    return this.jobState.jobs.get(name)!
  }

  /** Sets the clock to `START + ms`, and starts the due runs. */
  at(ms: number): this {
    this.atMs = START + ms
    this.lifecycle.advance(this.atMs)
    return this
  }

  runNow(name = 'a', text = ''): this {
    this.lifecycle.runNow(this.job(name), text, this.atMs)
    return this
  }

  /** Gives the first queued run of a job a running task. */
  launch(name = 'a', more: Partial<Run> = {}): Run {
    const queued = this.jobState.openOf(name).find(({ state }) => state === 'queued')!
    const where = { agentId: 'S1', host: 'node-1', startedMs: this.atMs }
    const run: Run = { ...queued, state: 'running', ...where, ...more }
    this.jobState.setRun(run)
    return run
  }

  /** Ends the first running task of a job. Without one, a queued run gets its task first. */
  end(end: End, name = 'a', message = ''): this {
    const run = this.jobState.openOf(name).find(({ state }) => state === 'running')
    this.lifecycle.end(run ?? this.launch(name), end, message, this.atMs)
    return this
  }

  states(name = 'a'): string[] {
    return this.jobState.runsOf(name).map(({ state }) => state)
  }

  /** Job events since the last call. */
  events(): string[] {
    return this.jobState
      .take()
      .events.map(({ kind, job, message }) => `${job.name} ${kind}: ${message}`)
  }

  request(method: string, path: string, body?: unknown): Promise<HttpResponse> {
    const request = requestOf(method, path, body)
    return handleRequest(this, request, request.path)
  }

  async get<T = unknown>(path: string): Promise<T> {
    return JSON.parse(bodyText(await this.request('GET', path))) as T
  }
}
