// A simulated cluster with the job scheduler. The scheduler can be killed at any time; the next one
// loads what was stored.

import { bodyText, type HttpResponse } from '../../src/actors/http.ts'
import type { Runtime } from '../../src/actors/runtime/runtime.ts'
import { parseFlags } from '../../src/base/flags.ts'
import { SeededRandom } from '../../src/base/random.ts'
import type { Change, Store } from '../../src/failover/store.ts'
import { Chronos, type ChronosOptions } from '../../src/jobs/chronos.ts'
import { chronosFlags } from '../../src/jobs/flags.ts'
import type { Job } from '../../src/jobs/definition/job.ts'
import type { Sender } from '../../src/jobs/notices/notice.ts'
import { Cluster, type ClusterOptions, MASTER } from '../../src/sim/cluster.ts'
import type { VirtualProgram } from '../../src/sim/virtual-processes.ts'

/** A task that was really started on an agent. */
export interface Start {
  readonly job: string
  readonly dueMs: number
  readonly attempt: number
  readonly atMs: number
  readonly command: string
  readonly environment: Readonly<Record<string, string>>
}

export interface SummaryRow {
  readonly name: string
  readonly status: string
  readonly state: string
  readonly schedule: string
  readonly nextRun?: string
  readonly reason?: string
}

export interface TestBedOptions {
  readonly seed?: number
  /** Flags of the scheduler. */
  readonly flags?: readonly string[]
  readonly agents?: number
  readonly cluster?: ClusterOptions
  /** The effect of a command. Default: it takes a second and succeeds. */
  readonly program?: (start: Start) => VirtualProgram
  readonly senders?: readonly Sender[]
  readonly readOutput?: ChronosOptions['readOutput']
  /** How long the store takes at most. Default 0. */
  readonly commitMs?: number
}

export class TestBed {
  readonly cluster: Cluster
  readonly starts: Start[] = []
  readonly tables = new Map<string, Map<string, unknown>>()
  /** The store refuses all changes. */
  isStoreBroken = false
  /** Runs that were started while another attempt at them was going on. */
  readonly duplicates: string[] = []
  readonly #alive = new Set<string>()
  scheduler!: Chronos
  runtime!: Runtime
  readonly #options: TestBedOptions
  readonly #random: SeededRandom
  /** The current scheduler's term. Changes from earlier terms are not stored. */
  #term = 0

  constructor(options: TestBedOptions = {}) {
    const { seed = 1, agents = 1, cluster } = options
    this.#options = options
    this.#random = new SeededRandom([seed, 77])
    this.cluster = new Cluster(seed, {
      ...cluster,
      program: (_, { argv, env: environment }) => {
        const start: Start = {
          job: environment['CHRONOS_JOB_NAME'] ?? '',
          dueMs: Number(environment['CHRONOS_JOB_RUN_TIME']),
          attempt: Number(environment['CHRONOS_JOB_RUN_ATTEMPT']),
          atMs: this.nowMs,
          command: argv.at(-1) ?? '',
          environment,
        }
        this.starts.push(start)
        const run = `${start.job} ${start.dueMs}`
        if (this.#alive.has(run)) this.duplicates.push(run)
        this.#alive.add(run)
        const program = options.program?.(start) ?? { durationMs: 1_000 }
        return { ...program, onEnd: () => void this.#alive.delete(run) }
      },
    })
    this.cluster.bootMaster()
    for (let i = 0; i < agents; i++) this.cluster.startAgent()
    this.start()
  }

  get nowMs(): number {
    return Math.floor(this.cluster.world.clock.wall())
  }

  /** Starts a scheduler, in the place of an earlier one if there was one. */
  start(): void {
    const parsed = parseFlags(chronosFlags, {
      argv: this.#options.flags ?? [],
      env: {},
      readFile: () => '',
    })
    if (!parsed.ok) throw new Error(parsed.errors.join('\n'))
    const { senders, readOutput } = this.#options
    this.scheduler = new Chronos({
      master: MASTER,
      store: this.#open(),
      flags: parsed.values,
      url: 'http://jobs',
      ...(senders && { senders }),
      ...(readOutput && { readOutput }),
    })
    this.scheduler.fillIn({ user: 'root', hostname: 'client' })
    this.runtime = this.cluster.world.start(`10.0.3.${++this.#term % 250}:4400`)
    this.runtime.spawn(this.scheduler, 'chronos')
    this.runtime.delegate = 'chronos'
  }

  /** Ends the scheduler as SIGKILL does. */
  kill(): void {
    this.#term++
    this.cluster.world.crash(this.runtime.address)
  }

  #open(): Store {
    const term = this.#term + 1
    const tables = new Map([...this.tables].map(([name, records]) => [name, new Map(records)]))
    const commit = (changes: readonly Change[]): Promise<void> =>
      new Promise((resolve, reject) => {
        if (this.isStoreBroken) return reject(new Error('the disk is full'))
        const { commitMs = 0 } = this.#options
        this.cluster.world.clock.delay(commitMs * this.#random.next(), () => {
          if (this.#term !== term) return
          this.#apply(changes)
          this.cluster.world.clock.delay(commitMs * this.#random.next(), resolve)
        })
      })
    return { tables, commit }
  }

  #apply(changes: readonly Change[]): void {
    for (const { table, key, value } of changes) {
      const records = this.tables.get(table) ?? new Map<string, unknown>()
      this.tables.set(table, records)
      // Round-trips through JSON, as the replicated log does.
      if (value === undefined) records.delete(key)
      else records.set(key, JSON.parse(JSON.stringify(value)))
    }
  }

  async request(method: string, path: string, body?: unknown): Promise<HttpResponse> {
    const { pathname, searchParams } = new URL(path, 'http://scheduler')
    let answer: HttpResponse | undefined
    const text = typeof body === 'string' ? body : body === undefined ? '' : JSON.stringify(body)
    void this.runtime
      .http({
        method,
        path: decodeURIComponent(pathname),
        query: searchParams,
        headers: { 'content-type': 'application/json' },
        body: new TextEncoder().encode(text),
      })
      .then(response => (answer = response))
    await this.cluster.world.until(() => answer !== undefined, `${method} ${path}`, 60_000)
    return answer!
  }

  /** The JSON response to a GET under `/v1/scheduler`. */
  async get(path: string): Promise<unknown> {
    return JSON.parse(bodyText(await this.request('GET', `/v1/scheduler${path}`)))
  }

  async summary(): Promise<readonly SummaryRow[]> {
    const { jobs } = (await this.get('/jobs/summary')) as { jobs: SummaryRow[] }
    return jobs
  }

  async job(name: string): Promise<Job> {
    return (await this.get(`/job/${name}`)) as Job
  }

  /** Adds a job, and throws if it is refused. */
  async post(job: object): Promise<void> {
    const response = await this.request('POST', '/v1/scheduler/iso8601', job)
    if (response.status !== 204) throw new Error(bodyText(response))
  }

  advance(ms: number): Promise<void> {
    return this.cluster.world.advance(ms)
  }

  stop(): Promise<void> {
    return this.cluster.world.stop()
  }

  /** Starts of a job's tasks, as `due/attempt`. */
  startsOf(job: string): string[] {
    return this.starts
      .filter(start => start.job === job)
      .map(({ dueMs, attempt }) => `${new Date(dueMs).toISOString()}/${attempt}`)
  }
}
