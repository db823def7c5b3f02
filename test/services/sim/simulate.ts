// Runs one seed: masters, agents, and the processes of both schedulers, with people who change
// services and jobs while faults strike; then calm. Reports everything that did not hold.

import type { Address } from '../../../src/actors/pid.ts'
import { minutes, seconds } from '../../../src/base/duration.ts'
import { messageOf } from '../../../src/base/errors.ts'
import { parseFlags } from '../../../src/base/flags.ts'
import { SeededRandom } from '../../../src/base/random.ts'
import { Chronos, CHRONOS_PATHS } from '../../../src/jobs/chronos.ts'
import { chronosFlags } from '../../../src/jobs/flags.ts'
import { PATHS } from '../../../src/services/api/routes.ts'
import { DEFAULT_SETTINGS } from '../../../src/services/state/settings.ts'
import { Marathon } from '../../../src/services/marathon.ts'
import { Cluster } from '../../../src/sim/cluster.ts'
import { replacedByOperator } from '../../../src/sim/operator-faults.ts'
import { Transcript } from '../../../src/sim/transcript.ts'
import { DataOperator } from './data-operator.ts'
import { judgeDeployments } from './deployment-checker.ts'
import { DiskWatch, ROLE } from './disk-watch.ts'
import { FAULT_KINDS, type FaultKind, Faults } from './faults.ts'
import { addSteadyJobs, JobOperator } from './job-operator.ts'
import { judgeKills } from './kill-checker.ts'
import { masterAt } from './masters.ts'
import { rest } from './convergence.ts'
import { RunChecker } from './run-checker.ts'
import { SchedulerGroup } from './scheduler-group.ts'
import type { Server } from './server.ts'
import { ServiceOperator } from './service-operator.ts'
import { TaskWatch } from './task-watch.ts'

export interface SimulationOptions {
  readonly seed: number
  /** Virtual minutes under faults. Default: the seed chooses. */
  readonly minutes?: number
  /** The kinds of faults that strike. Default: the seed chooses. */
  readonly kinds?: readonly FaultKind[]
  /** How detailed the transcript is. Without a level it has only the notes of the simulation. */
  readonly level?: 'debug' | 'info'
  readonly lines?: number
}

export interface SimulationReport {
  readonly seed: number
  readonly masters: number
  readonly schedulers: number
  readonly problems: readonly string[]
  readonly tasks: number
  /** Starts on a volume that an earlier task has written. */
  readonly resumed: number
  readonly writes: number
  readonly struck: ReadonlyMap<FaultKind, number>
  readonly virtualMs: number
  readonly events: number
  readonly transcript: readonly string[]
}

const STEP_MS = 100
const MEAN_STRIKE_MS = [seconds(3), seconds(10), seconds(40)]
const MAX_PROBLEMS = 20

export async function simulate(options: SimulationOptions): Promise<SimulationReport> {
  return new Simulation(options).run()
}

const addresses = (network: number, port: number, count: number): Address[] =>
  Array.from({ length: count }, (_, i) => `10.0.${network}.${i + 1}:${port}`)

export class Simulation {
  readonly random: SeededRandom
  readonly cluster: Cluster
  readonly masters: readonly Server[]
  readonly marathon: SchedulerGroup
  readonly chronos: SchedulerGroup
  readonly tasks: TaskWatch
  readonly runs: RunChecker
  readonly disks: DiskWatch
  readonly dataPerson: DataOperator
  readonly people: readonly ServiceOperator[]
  readonly jobPeople: readonly JobOperator[]
  readonly faults: Faults
  readonly problems: string[] = []
  readonly #o: SimulationOptions
  readonly #transcript: Transcript
  readonly #startMs: number

  constructor(options: SimulationOptions) {
    this.#o = options
    const { seed } = options
    const random = new SeededRandom([seed, 0x5e7])
    this.random = random
    this.#transcript = new Transcript(options.lines ?? 300)
    const processes = (single: number) => (random.next() < single ? 1 : 3)
    const group = addresses(0, 5050, processes(0.6)) as [Address, ...Address[]]
    const shared = {
      random,
      note: (text: string) => this.note(text),
      problem: (text: string) => this.problem(text),
    }
    this.runs = new RunChecker(() => this.tasks, shared.problem)
    const nowMs = () => this.cluster.world.clock.now()
    this.disks = new DiskWatch(nowMs, shared.note, shared.problem)
    this.tasks = new TaskWatch({
      ...shared,
      nowMs,
      began: seen => {
        this.note(`${seen.taskId} begins on ${seen.host.address}`)
        if (seen.job !== undefined) this.runs.began(seen)
        this.disks.began(seen)
      },
      ended: ({ taskId, waitStatus, signals }) => {
        this.note(`${taskId} ends: ${waitStatus} ${signals.join()}`)
        this.disks.judge.ended(taskId, nowMs())
      },
    })
    this.cluster = new Cluster(seed, {
      ...(options.level && { log: this.#transcript.logger(options.level) }),
      masters: group,
      // Encoding the messages within a process too is slow, so only some seeds do it.
      isolate: random.next() < 0.2,
      program: this.tasks.program,
      launchMs: [0, 5, 200][random.integer(3)]!,
      onProblem: shared.problem,
      onAgentShutdown: (host, reason) => {
        // The shutdown of an id that is marked gone may reach its successor at the same address.
        const mayBeMeant = this.faults.markedGone.has(host.address)
        if (!mayBeMeant || !replacedByOperator(this.cluster, host, reason))
          shared.problem(`agent ${host.address} was told to end: ${reason}`)
      },
    })
    const { world } = this.cluster
    this.#transcript.now = () => world.clock.now()
    this.#startMs = world.clock.now()
    this.masters = group.map(address => masterAt({ ...shared, world, address, group }, []))
    const master = group.join()
    const commandOf = (taskId: string) => this.tasks.all.get(taskId)?.command
    const mayBeStopped = (id: string) => this.people.some(person => person.mayBeStopped(id))
    this.marathon = new SchedulerGroup({
      ...shared,
      world,
      name: 'marathon',
      paths: PATHS,
      addresses: addresses(3, 8080, processes(0.4)),
      make: (store, _, end) => {
        const marathon = new Marathon({
          store,
          master,
          framework: { name: 'marathon', failover_timeout: 604_800 },
          settings: { ...DEFAULT_SETTINGS, role: ROLE },
          about: { name: 'marathon', version: '1', flags: {} },
          sendProbe: () => Promise.resolve({ status: 200 }),
          resign: end,
        })
        judgeKills(marathon, shared.problem)
        judgeDeployments(marathon, { ...shared, commandOf, mayBeStopped })
        return marathon
      },
    })
    const parsed = parseFlags(chronosFlags, { argv: [], env: {}, readFile: () => '' })
    if (!parsed.ok) throw new Error(parsed.errors.join('\n'))
    this.chronos = new SchedulerGroup({
      ...shared,
      world,
      name: 'chronos',
      paths: CHRONOS_PATHS,
      addresses: addresses(4, 4400, processes(0.6)),
      make: store => new Chronos({ store, master, flags: parsed.values }),
      stored: this.runs.stored,
    })
    const pauseMs = [seconds(3), seconds(10), seconds(40)][random.integer(3)]!
    const person = { ...shared, clock: world.clock, pauseMs }
    const services = { ...person, group: this.marathon, commandOf }
    const dataPauseMs = [seconds(3), seconds(8)][random.integer(2)]!
    this.dataPerson = new DataOperator({ ...services, pauseMs: dataPauseMs }, this.disks.judge)
    this.people = [
      this.dataPerson,
      new ServiceOperator(services, ['/web', '/api']),
      new ServiceOperator(services, ['/shop/cart', '/shop/pay', '/shop/mail'], '/shop'),
    ]
    this.jobPeople = [new JobOperator({ ...person, group: this.chronos }, ['load', 'report'])]
    const some = FAULT_KINDS.filter(kind => random.next() < (kind === 'new agent id' ? 0.6 : 0.3))
    this.faults = new Faults({
      cluster: this.cluster,
      random,
      servers: this.servers,
      masters: this.masters,
      kinds: options.kinds ?? some,
      note: shared.note,
    })
  }

  get servers(): readonly Server[] {
    return [...this.masters, ...this.marathon.servers, ...this.chronos.servers]
  }

  get holds(): boolean {
    return this.problems.length === 0
  }

  note(text: string): void {
    this.#transcript.note(text)
  }

  problem(text: string): void {
    this.note(`DOES NOT HOLD: ${text}`)
    if (this.problems.length < MAX_PROBLEMS) this.problems.push(text)
  }

  async run(): Promise<SimulationReport> {
    try {
      await this.#rage()
      if (this.holds) await rest(this)
    } catch (error) {
      const stack = error instanceof Error ? error.stack : undefined
      this.problem(`the simulation itself failed: ${stack ?? messageOf(error)}`)
    }
    const { clock } = this.cluster.world
    return {
      seed: this.#o.seed,
      masters: this.masters.length,
      schedulers: this.marathon.servers.length,
      problems: this.problems,
      tasks: this.tasks.all.size,
      resumed: this.disks.judge.resumed,
      writes: this.marathon.store.writes + this.chronos.store.writes,
      struck: this.faults.struck,
      virtualMs: clock.now() - this.#startMs,
      events: clock.served,
      transcript: this.#transcript.lines(),
    }
  }

  async #rage(): Promise<void> {
    const { cluster, random } = this
    const { clock } = cluster.world
    for (const server of this.servers) server.start()
    const agents = 2 + random.integer(4)
    for (let i = 0; i < agents; i++) this.disks.watch(cluster.startAgent())
    void addSteadyJobs(this.chronos, ms => new Promise(go => void clock.delay(ms, go)))
    for (const person of [...this.people, ...this.jobPeople]) person.begin()
    const strikeMs = MEAN_STRIKE_MS[random.integer(MEAN_STRIKE_MS.length)]!
    const rageMs = minutes(this.#o.minutes ?? 1 + random.next() ** 3 * 4)
    for (const endMs = clock.now() + rageMs; clock.now() < endMs && this.holds; ) {
      if (random.next() < STEP_MS / strikeMs)
        clock.delay(random.next() * STEP_MS, () => this.faults.strike())
      await this.advance(STEP_MS)
    }
  }

  /** Lets time pass. Processes that have ended for a good reason are started again. */
  async advance(ms: number): Promise<void> {
    const { world, failures } = this.cluster
    await world.advance(ms)
    for (const { actor, error } of world.fatalities.splice(0)) {
      const server = this.servers.find(({ address }) => actor.endsWith(`@${address}`))
      if (server?.explains(error)) continue
      const stack = error instanceof Error ? error.stack : undefined
      this.problem(`${actor} failed: ${stack ?? messageOf(error)}`)
    }
    for (const text of failures.splice(0)) this.problem(text)
  }

  /**
   * Lets time pass until something has happened. False if it did not within this time, and nothing
   * else has gone wrong.
   */
  async until(reached: () => Promise<boolean> | boolean, limitMs: number): Promise<boolean> {
    const { clock } = this.cluster.world
    for (const endMs = clock.now() + limitMs; clock.now() < endMs && this.holds; ) {
      if (await this.answered(Promise.resolve(reached()))) return true
      await this.advance(seconds(5))
    }
    return !this.holds
  }

  /** Lets time pass until a promise has resolved. */
  async answered<T>(promise: Promise<T>): Promise<T> {
    let found: { readonly value: T } | undefined
    void promise.then(value => (found = { value }))
    await this.cluster.world.settle()
    while (!found) await this.advance(STEP_MS)
    return found.value
  }
}
