// People who add, change, run and delete jobs, each alone with some of them; and jobs that nobody
// changes.

import type { Change } from './possible-states.ts'
import { Operator, type OperatorOptions } from './operator.ts'
import type { RunChecker, Steady } from './run-checker.ts'
import type { SchedulerGroup } from './scheduler-group.ts'

export interface WantedJob {
  readonly isChild?: boolean
  readonly command: string
  readonly disabled: boolean
}
/** By name; absent: there is no such job. */
export type Jobs = Readonly<Record<string, WantedJob>>

const BASE = '/v1/scheduler'
const MINUTE_MS = 60_000
const START_MS = Date.UTC(2026, 0, 1, 0, 1)
const START = new Date(START_MS).toISOString()

const OVERLAPS = ['skip', 'queue', 'parallel'] as const
const CATCH_UPS = ['once', 'all', 'none'] as const

/** Jobs that stay as they are, so each of their due times can be accounted for. */
const STEADY = {
  parallel: {
    schedule: `R/${START}/PT1M`,
    overlap: 'parallel',
    catchUp: 'all',
    command: 'work 150 0.2',
  },
  queue: { schedule: `R/${START}/PT2M`, overlap: 'queue', catchUp: 'all', command: 'work 200 0.2' },
  skip: { schedule: `R/${START}/PT1M`, overlap: 'skip', catchUp: 'none', command: 'work 120 0.1' },
  merge: {
    schedule: `R/${START}/PT1M`,
    overlap: 'queue',
    catchUp: 'once',
    command: 'work 240 0.1',
  },
  child: { parents: ['queue'], overlap: 'parallel', command: 'work 60 0.1' },
} as const

export const SCHEDULES: readonly Steady[] = Object.entries(STEADY).flatMap(([job, definition]) =>
  'schedule' in definition
    ? [
        {
          job,
          firstMs: START_MS,
          everyMs: definition.schedule.endsWith('PT2M') ? 2 * MINUTE_MS : MINUTE_MS,
        },
      ]
    : [],
)

/** Adds the jobs that nobody changes. Posting one again changes nothing. */
export async function addSteadyJobs(
  group: SchedulerGroup,
  sleep: (ms: number) => Promise<void>,
): Promise<void> {
  for (const [name, definition] of Object.entries(STEADY)) {
    const body = { name, retries: 1, ...definition }
    while ((await group.ask('POST', `${BASE}/iso8601`, body)).status !== 204) await sleep(1_000)
  }
}

export class JobOperator extends Operator<Jobs> {
  readonly #names: readonly string[]
  #commands = 0
  /** How many runs were asked for and acknowledged, by job. */
  readonly #asked = new Map<string, number>()

  constructor(options: OperatorOptions, names: readonly string[]) {
    super(options, {})
    this.#names = names
  }

  protected override async act(): Promise<void> {
    const name = this.one(this.#names)
    const acts = [
      () => this.#post(name, false),
      () => this.#post(name, false),
      () => this.#post(name, true),
      () => this.#run(name),
      () => this.#run(name),
      () => this.change('DELETE', `${BASE}/task/kill/${name}`, undefined, jobs => [jobs]),
      () => this.change('PUT', `${BASE}/job/success/${name}`, undefined, jobs => [jobs]),
      () => this.#remove(name),
    ]
    await this.one(acts)()
  }

  async #post(name: string, disabled: boolean): Promise<void> {
    const command = `work ${30 + this.o.random.integer(120)} 0.${++this.#commands}`
    const [first] = this.#names
    const isChild = name !== first && this.chance(0.5)
    const minutes = 1 + this.o.random.integer(4)
    const body = {
      name,
      command,
      disabled,
      retries: this.o.random.integer(3),
      overlap: this.one(OVERLAPS),
      catchUp: this.one(CATCH_UPS),
      ...(isChild ? { parents: [first] } : { schedule: `R//PT${minutes}M` }),
    }
    const path = `${BASE}/${isChild ? 'dependency' : 'iso8601'}`
    await this.change('POST', path, body, jobs => [
      { ...jobs, [name]: { command, disabled, isChild } },
    ])
  }

  async #run(name: string): Promise<void> {
    const isEnabled = this.belief.possible.every(jobs => jobs[name]?.disabled === false)
    const answer = await this.change('PUT', `${BASE}/job/${name}`, undefined, jobs => [jobs])
    if (answer && isEnabled) this.#asked.set(name, (this.#asked.get(name) ?? 0) + 1)
  }

  async #remove(name: string): Promise<void> {
    const gone: Change<Jobs> = ({ [name]: removed, ...others }) => {
      if (!removed || name !== this.#names[0]) return [others]
      // Its children take over its schedule, also a disabled one.
      const heir = (job: WantedJob): WantedJob =>
        job.isChild ? { ...job, isChild: false, disabled: job.disabled || removed.disabled } : job
      return [Object.fromEntries(Object.entries(others).map(([other, job]) => [other, heir(job)]))]
    }
    await this.change('DELETE', `${BASE}/job/${name}`, undefined, gone)
  }

  /** Compares what is there with what was acknowledged. */
  check(
    shown: readonly (WantedJob & { readonly name: string; readonly parents?: readonly string[] })[],
    judge: RunChecker,
  ): void {
    const { problem } = this.o
    const own = shown.filter(({ name }) => this.#names.includes(name))
    const jobs = Object.fromEntries(
      own.map(({ name, command, disabled, parents = [] }) => [
        name,
        { command, disabled, isChild: parents.length > 0 },
      ]),
    )
    if (!this.belief.allows(jobs))
      problem(
        `acknowledged was ${JSON.stringify(this.belief.possible)}, and there is ${JSON.stringify(jobs)}`,
      )
    for (const [name, count] of this.#asked) {
      const found = judge.manual(name)
      if (found < count) problem(`${count} runs of ${name} were asked for, and ${found} were made`)
    }
  }
}
