// Latency of a master under load: an HTTP health check, and another framework's RECONCILE.

import { setTimeout as sleep } from 'node:timers/promises'
import { openCluster } from './cluster.ts'
import { type Contest, experiment } from './harness.ts'
import { openProbes, type Waits } from './probes.ts'
import type { Scope } from './scope.ts'
import { median, percentile } from './statistics.ts'

const HEALTH = 'busy.health_p99'
const RECONCILE = 'busy.reconcile_p99'

const SIZE = { agents: 1_000, frameworks: 4 }
const WARM_UP_MS = 4_000
const MEASURED_MS = 5_000
/** The probes start after the load has ramped up, and stop before it ends. */
const LEAD_MS = 1_000
const HEALTH_LIMIT_MS = 20
const RECONCILE_LIMIT_MS = 50

const limit = { what: 'the limit, a constant' }

export const experiments = [
  experiment({
    figures: {
      [HEALTH]: { unit: 'ms', baseline: limit, goal: { atMost: 1 } },
      [RECONCILE]: { unit: 'ms', baseline: limit, goal: { atMost: 1 } },
    },
    open,
  }),
]

interface Run extends Waits {
  readonly tasksPerSecond: number
}

async function open(scope: Scope): Promise<Contest<typeof HEALTH | typeof RECONCILE>> {
  const cluster = await openCluster(scope, SIZE)
  const probe = await openProbes(scope, cluster.address)
  await cluster.measure(WARM_UP_MS)
  const runs: Run[] = []
  return {
    async ours() {
      const [{ tasksPerSecond }, waits] = await Promise.all([
        cluster.measure(MEASURED_MS),
        sleep(LEAD_MS).then(() => probe(MEASURED_MS - LEAD_MS)),
      ])
      runs.push({ tasksPerSecond, ...waits })
      return {
        [HEALTH]: percentile(waits.healthMs, 0.99),
        [RECONCILE]: percentile(waits.reconcileMs, 0.99),
      }
    },
    baseline: () => ({ [HEALTH]: HEALTH_LIMIT_MS, [RECONCILE]: RECONCILE_LIMIT_MS }),
    explain: () => Promise.resolve(explain(runs)),
  }
}

function explain(runs: readonly Run[]): string {
  const count = (value: number): string => Math.round(value).toLocaleString('en-US')
  const line = (name: string, waitsOf: (run: Run) => readonly number[]): string => {
    const at = (p: number): string =>
      median(runs.map(run => percentile(waitsOf(run), p))).toFixed(1)
    return `  ${name}: median ${at(0.5)} ms, 99th percentile ${at(0.99)} ms, longest ${at(1)} ms`
  }
  return [
    `busy: the master ran ${count(median(runs.map(run => run.tasksPerSecond)))} tasks/s on ${count(SIZE.agents)} agents meanwhile`,
    line('GET /health', run => run.healthMs),
    line("another framework's RECONCILE", run => run.reconcileMs),
  ].join('\n')
}
