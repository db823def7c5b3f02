// A virtual cluster that plays a day of the load: the real master with its allocator, agents and schedulers, on simulated machines.
// Either all teams share one pool, or each has machines of its own.

import type { MasterContext } from '../../../src/master/state/context.ts'
import { Cluster, MASTER } from '../../../src/sim/cluster.ts'
import { BatchTeam } from './batch-team.ts'
import { BuildTeam } from './build-team.ts'
import { type Load, type Scale, type Team, TEAMS } from '../load.ts'
import type { Day, Sample } from '../measures.ts'
import type { Partitions } from '../needed.ts'
import { placesOn, sumOf } from '../replay.ts'
import { ServiceTeam } from './service-team.ts'
import type { TeamOptions, TeamScheduler } from './team.ts'

export interface VirtualOptions {
  readonly seed: number
  readonly scale: Scale
  readonly load: Load
  readonly partitions: Partitions
  /** All teams share one pool. Each has a quota of the size of its partition. */
  readonly isShared: boolean
  /** How many machines the pool has. Default: as many as the partitions. */
  readonly machines?: number
}

/** All agents are there after this time, and the day begins. */
const REGISTRATION_MS = 20_000
/** From the launch of a task to its first instruction: an image is fetched, a runtime starts. */
const LAUNCH_MS = 5_000
/**
 * Nothing fails here, so pings can be rare. They would otherwise dominate the simulation of a
 * thousand agents.
 */
const MASTER_FLAGS = ['--agent_ping_timeout=15mins', '--max_completed_tasks_per_framework=10']
const RARE = { pingIntervalMs: 3_600_000, silenceLimitMs: 5 * 3_600_000 }

export class VirtualCluster {
  readonly #o: VirtualOptions
  readonly #cluster: Cluster
  readonly #teams: readonly TeamScheduler[]
  readonly #beginMs: number
  readonly #samples: Sample[] = []
  #context: MasterContext | undefined

  private constructor(options: VirtualOptions) {
    this.#o = options
    this.#cluster = new Cluster(options.seed, {
      masterFlags: MASTER_FLAGS,
      limits: RARE,
      isolate: false,
      launchMs: LAUNCH_MS,
      inspect: context => (this.#context = context),
    })
    this.#beginMs = this.#cluster.world.clock.now() + REGISTRATION_MS
    const common = { master: MASTER, load: options.load, beginMs: this.#beginMs }
    const of = (team: Team): TeamOptions => ({
      ...common,
      framework: { name: team, roles: [team] },
    })
    const capabilities = [{ type: 'REVOCABLE_RESOURCES' as const }]
    const borrower = { name: 'batch', roles: ['batch'], capabilities }
    this.#teams = [
      new BuildTeam(of('builds')),
      new ServiceTeam(of('services')),
      new BatchTeam({ ...common, framework: borrower }),
    ]
  }

  /** Resolves at the beginning of the day. */
  static async start(options: VirtualOptions): Promise<VirtualCluster> {
    const it = new VirtualCluster(options)
    await it.#start()
    return it
  }

  async #start(): Promise<void> {
    const { scale, partitions, isShared } = this.#o
    const { world } = this.#cluster
    await this.#cluster.startMaster()
    const { cpus, mem } = scale.machine
    const start = (count: number, owner: string): void => {
      for (let i = 0; i < count; i++) {
        this.#cluster.startAgent(`cpus${owner}:${cpus};mem${owner}:${mem}`)
      }
    }
    if (isShared) start(this.#machines, '')
    else for (const team of TEAMS) start(partitions[team], `(${team})`)
    await world.advance(REGISTRATION_MS / 2)
    if (isShared) await this.#setQuota()
    for (const team of this.#teams) this.#cluster.run(team)
    await world.advance(this.#beginMs - world.clock.now())
  }

  /**
   * Gives services and builds a quota of the size of their partitions. Batch jobs get the rest, and
   * borrow unused quota.
   */
  async #setQuota(): Promise<void> {
    const { load, partitions, scale } = this.#o
    const quota_configs = (['services', 'builds'] as const).map(role => {
      const { cpus, mem } = load.needs[role]
      const places = partitions[role] * placesOn(scale.machine, load.needs[role])
      return {
        role,
        guarantees: { cpus: { value: cpus * places }, mem: { value: mem * places } },
        limits: {},
      }
    })
    const update_quota = { force: true, quota_configs }
    const answer = this.#cluster.request('/api/v1', { type: 'UPDATE_QUOTA', update_quota })
    await this.#cluster.world.advance(1_000)
    const { status, body } = await answer
    if (status !== 200) throw new Error(`the master rejected the quota: ${String(body)}`)
  }

  /** Advances virtual time, and takes a sample. */
  async advance(ms: number): Promise<void> {
    await this.#cluster.world.advance(ms)
    const [fatality] = this.#cluster.world.fatalities
    if (fatality) throw new Error(`${fatality.actor} failed`, { cause: fatality.error })
    this.#samples.push(this.#sample())
  }

  get #machines(): number {
    const { machines, partitions } = this.#o
    return machines ?? sumOf(partitions)
  }

  get day(): Day {
    const { cpus, mem } = this.#o.scale.machine
    return {
      capacity: { cpus: this.#machines * cpus, mem: this.#machines * mem },
      samples: this.#samples,
      works: this.#teams.flatMap(({ works }) => works),
    }
  }

  #sample(): Sample {
    const used = { builds: zero(), services: zero(), batch: zero() }
    for (const { info, tasks } of this.#context?.state.frameworks.values() ?? []) {
      const sum = used[info.name as Team]
      for (const { holdsResources, resources } of tasks.values()) {
        if (!holdsResources) continue
        sum.cpus += resources.get('cpus')
        sum.mem += resources.get('mem')
      }
    }
    const [builds, services, batch] = this.#teams.map(({ waiting }) => waiting)
    return {
      atMs: this.#cluster.world.clock.now() - this.#beginMs,
      used,
      waiting: { builds: builds!, services: services!, batch: batch! },
    }
  }
}

const zero = () => ({ cpus: 0, mem: 0 })
