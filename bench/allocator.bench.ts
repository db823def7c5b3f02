// Compares the allocator with that of Mesos, on clusters of the sizes of Mesos' own allocator benchmarks.
//
// The baselines were measured once, with Mesos 1.12 on two cores: building it takes an hour, so its times are constants here.

import { SeededRandom } from '../src/base/random.ts'
import { Allocator } from '../src/master/allocator/allocator.ts'
import type { FrameworkOptions, Grant } from '../src/master/allocator/types.ts'
import { parseResources } from '../src/resources/parse.ts'
import { parseAlternatives, parseQuantities } from '../src/resources/quantities.ts'
import { type Contest, experiment } from './harness.ts'

const ALL = 'allocator.all_offers'
const ONE = 'allocator.one_agent_changed'
const WHY = 'allocator.why'
const GUARANTEES = 'allocator.guarantees'
const FRAMEWORKS = 'allocator.frameworks_added'

/** In ms. */
const MESOS = { allOffers: 760, interval: 1_000, guarantees: 22_800, frameworks: 38_000 }
const MAX_WHY_MS = 50

const AGENTS = 10_000
const FEW_AGENTS = 3_000

export const experiments = [
  experiment({
    figures: {
      [ALL]: {
        unit: 'ms',
        baseline: {
          what: 'one allocation of Mesos, a constant; 10,000 agents and 1,000 frameworks',
        },
        goal: { atMost: 1 / 5 },
      },
      [ONE]: {
        unit: 'ms',
        baseline: { what: 'the time until the next allocation of Mesos, a constant' },
        goal: { atMost: 1 / 1_000 },
      },
      [WHY]: {
        unit: 'ms',
        baseline: { what: 'the limit, a constant' },
        goal: { atMost: 1 },
      },
    },
    open: () => warm(openLarge()),
  }),
  experiment({
    figures: {
      [GUARANTEES]: {
        unit: 'ms',
        baseline: { what: 'Mesos, a constant; 3,000 agents, frameworks and roles with quota' },
        goal: { atMost: 1 / 20 },
      },
    },
    runs: 3,
    open: () => warm(openGuarantees()),
  }),
  experiment({
    figures: {
      [FRAMEWORKS]: {
        unit: 'ms',
        baseline: { what: 'Mesos, a constant; 3,000 frameworks added to 3,000 agents' },
        goal: { atMost: 1 / 20 },
      },
    },
    runs: 3,
    open: () => warm(openFrameworks()),
  }),
]

const AGENT = parseResources('cpus:24;mem:64000;disk:1000000;ports:[31000-32000]')
const TASK = parseResources('cpus:1;mem:1000')
const HOST = { hostname: 'host' }

function frameworkOptions(role: string): FrameworkOptions {
  return {
    roles: new Set([role]),
    suppressed: new Set(),
    takesGpus: false,
    takesRevocable: false,
    takesShared: false,
    takesRefined: true,
    regionAware: false,
    minimum: new Map(),
  }
}

function cluster(agents: number): Allocator {
  const allocator = new Allocator({
    random: new SeededRandom(1),
    now: () => performance.now(),
    minimum: parseAlternatives('cpus:0.01|mem:32'),
    filterGpus: false,
    weights: new Map(),
    minRefusalMs: 1_000,
    borrowersOn: () => [],
  })
  for (let i = 0; i < agents; i++) allocator.addAgent(`agent-${i}`, AGENT, HOST)
  return allocator
}

/** Runs it twice, so that V8 has compiled it. */
async function warm<Name extends string>(contest: Contest<Name>): Promise<Contest<Name>> {
  for (let i = 0; i < 2; i++) await contest.ours()
  return contest
}

function time(run: () => void): number {
  const startMs = performance.now()
  run()
  return performance.now() - startMs
}

/** All agents are offered in one allocation; then one task ends. */
function openLarge(): Contest<typeof ALL | typeof ONE | typeof WHY> {
  return {
    async ours() {
      const allocator = cluster(AGENTS)
      for (let i = 0; i < 1_000; i++)
        allocator.addFramework(`framework-${i}`, frameworkOptions('*'), true)
      let grants: Grant[] = []
      const all = time(() => {
        grants = allocator.allocate()
      })
      expect(grants.length === AGENTS, 'each agent is offered')
      for (const { frameworkId, agentId, role, resources } of grants) {
        allocator.markUsed(frameworkId, agentId, role, resources)
      }
      const ends = grants.slice(0, 100)
      const one = time(() => {
        for (const { frameworkId, agentId, role } of ends) {
          allocator.release(frameworkId, agentId, role, TASK)
          expect(allocator.allocate().length === 1, 'what became free is offered')
        }
      })
      let reasons = 0
      const why = time(() => {
        reasons = allocator.why({ frameworkId: 'framework-1' }).length
      })
      expect(reasons >= AGENTS, 'there is a reason for each agent')
      return { [ALL]: all, [ONE]: one / ends.length, [WHY]: why }
    },
    baseline: () => ({ [ALL]: MESOS.allOffers, [ONE]: MESOS.interval, [WHY]: MAX_WHY_MS }),
  }
}

/** Each role has a guarantee of one agent. */
function openGuarantees(): Contest<typeof GUARANTEES> {
  let idleMs = 0
  return {
    async ours() {
      const allocator = cluster(FEW_AGENTS)
      const quota = {
        guarantees: parseQuantities('cpus:24;mem:64000'),
        limits: new Map(),
        lends: true,
      }
      let grants: Grant[] = []
      const ms = time(() => {
        for (let i = 0; i < FEW_AGENTS; i++) {
          allocator.setQuota(`role-${i}`, quota)
          allocator.addFramework(`framework-${i}`, frameworkOptions(`role-${i}`), true)
        }
        grants = allocator.allocate()
      })
      expect(new Set(grants.map(grant => grant.role)).size === FEW_AGENTS, 'all guarantees are met')
      idleMs = time(() => allocator.allocate())
      return { [GUARANTEES]: ms }
    },
    baseline: () => ({ [GUARANTEES]: MESOS.guarantees }),
    explain: async () =>
      `${GUARANTEES}: the next allocation, without a change, took ${idleMs.toFixed(3)} ms; that of Mesos takes 15,300 ms`,
  }
}

/** Frameworks come one after the other. Each looks at all agents, and declines them. */
function openFrameworks(): Contest<typeof FRAMEWORKS> {
  return {
    async ours() {
      const allocator = cluster(FEW_AGENTS)
      const ms = time(() => {
        for (let i = 0; i < 3_000; i++) {
          allocator.addFramework(`framework-${i}`, frameworkOptions('*'), true)
          allocator.allocate()
        }
      })
      return { [FRAMEWORKS]: ms }
    },
    baseline: () => ({ [FRAMEWORKS]: MESOS.frameworks }),
  }
}

function expect(holds: boolean, what: string): void {
  if (!holds) throw new Error(`The benchmark is wrong: expected that ${what}`)
}
