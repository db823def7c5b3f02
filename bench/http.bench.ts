// The HTTP APIs: tasks per second through the full path, and latencies of a master with 10,000
// agents.

import { readFileSync } from 'node:fs'
import type { Form } from '../src/messages/v1/exchange.ts'
import { type Cluster, openCluster } from './cluster.ts'
import { type Contest, experiment } from './harness.ts'
import type { PollersProgram } from './programs/pollers.ts'
import type { Scope } from './scope.ts'
import { percentile } from './statistics.ts'

const MANY = 10_000
const FRAMEWORKS = 4
const WARM_UP_MS = 4_000
const MEASURED_MS = 3_000
const PACE = { perSecond: 200, forMs: 10_000 }
const POLLERS = 20

/** A baseline that was measured once: C++ Mesos 1.12 on two cores. */
const mesos = (value: string) => ({ what: `C++ Mesos 1.12: ${value}`, unit: '' })

const throughput = (name: string, form: Form, agents: number, baseline: number) => {
  const cost = `${name}_cpu`
  return experiment({
    figures: {
      [name]: { unit: 'tasks/s', baseline: mesos(`${baseline} tasks/s`), goal: { atLeast: 5 } },
      [cost]: {
        unit: 'µs',
        baseline: mesos('1270 µs of the master, in JSON'),
        goal: { atMost: 0.2 },
      },
    },
    runs: 3,
    async open(scope: Scope): Promise<Contest<string>> {
      const cluster = await openCluster(scope, { agents, frameworks: FRAMEWORKS, form })
      await cluster.measure(WARM_UP_MS)
      return {
        async ours() {
          const { tasksPerSecond, cpuMicroseconds } = await cluster.measure(MEASURED_MS)
          return { [name]: tasksPerSecond, [cost]: cpuMicroseconds.master }
        },
        baseline: () => ({ [name]: baseline, [cost]: 1_270 }),
        async explain() {
          const it = await cluster.measure(MEASURED_MS, { profiled: true })
          return `${name}: where the master's time goes, at ${Math.round(it.tasksPerSecond)} tasks/s\n${it.profile}`
        },
      }
    },
  })
}

const DELAY_50 = 'http.delay_p50'
const DELAY_99 = 'http.delay_p99'
const HEALTH_50 = 'http.health_p50'
const HEALTH_99 = 'http.health_p99'
const REGISTRATION = 'http.registration'
const REREGISTRATION = 'http.reregistration'
const STATE = 'http.state'
const GET_STATE = 'http.get_state'
const UNCHANGED = 'http.state_unchanged'
const MEMORY = 'http.memory'

export const experiments = [
  throughput('http.tasks_json', 'json', 1_000, 858),
  throughput('http.tasks_protobuf', 'protobuf', 1_000, 1_407),
  throughput('http.tasks_json_many', 'json', MANY, 648),
  experiment({
    figures: {
      [REGISTRATION]: { unit: 's', baseline: mesos('3.1 s'), goal: { atMost: 1 } },
      [REREGISTRATION]: { unit: 's', baseline: mesos('3.1 s'), goal: { atMost: 1 } },
      [STATE]: { unit: 's', baseline: mesos('0.27 s'), goal: { atMost: 0.5 } },
      [GET_STATE]: { unit: 's', baseline: mesos('0.27 s for /state'), goal: { atMost: 1 } },
      [UNCHANGED]: { unit: 'ms', baseline: { what: '5 ms', unit: '' }, goal: { atMost: 1 } },
      [DELAY_50]: { unit: 's', baseline: { what: '0.05 s', unit: '' }, goal: { atMost: 1 } },
      [DELAY_99]: { unit: 's', baseline: { what: '0.25 s', unit: '' }, goal: { atMost: 1 } },
      [HEALTH_50]: { unit: 'ms', baseline: mesos('900 ms') },
      [HEALTH_99]: { unit: 'ms', baseline: { what: '20 ms', unit: '' }, goal: { atMost: 1 } },
      [MEMORY]: { unit: 'MB', baseline: mesos('511 MB'), goal: { atMost: 1 } },
    },
    runs: 1,
    open: openMany,
  }),
]

async function openMany(scope: Scope): Promise<Contest<string>> {
  const cluster = await openCluster(scope, { agents: MANY, frameworks: FRAMEWORKS, form: 'json' })
  const pollers = scope.program<PollersProgram>('pollers')
  // Reading large responses would delay the health checks, so they run in another process.
  const watcher = scope.program<PollersProgram>('pollers')
  const url = `http://${cluster.address}`
  return {
    async ours() {
      const alone = await pollers.call('answers', { url })
      await pollers.call('poll', { url, count: POLLERS })
      const health = watcher.call('health', { url })
      const delaysMs = await cluster.schedulers.call('pace', PACE)
      await watcher.call('stop')
      const healthMs = await health
      await pollers.call('stop')
      const memory = memoryMb(cluster)
      return {
        [REREGISTRATION]: (await cluster.failover()) / 1_000,
        [REGISTRATION]: cluster.registrationMs / 1_000,
        [STATE]: alone.stateMs / 1_000,
        [GET_STATE]: alone.getStateMs / 1_000,
        [UNCHANGED]: alone.unchangedMs,
        [DELAY_50]: percentile(delaysMs, 0.5) / 1_000,
        [DELAY_99]: percentile(delaysMs, 0.99) / 1_000,
        [HEALTH_50]: percentile(healthMs, 0.5),
        [HEALTH_99]: percentile(healthMs, 0.99),
        [MEMORY]: memory,
      }
    },
    baseline: () => ({
      [REGISTRATION]: 3.1,
      [REREGISTRATION]: 3.1,
      [STATE]: 0.27,
      [GET_STATE]: 0.27,
      [UNCHANGED]: 5,
      [DELAY_50]: 0.05,
      [DELAY_99]: 0.25,
      [HEALTH_50]: 900,
      [HEALTH_99]: 20,
      [MEMORY]: 511,
    }),
  }
}

/** The master's peak resident memory. */
function memoryMb({ master }: Cluster): number {
  const status = readFileSync(`/proc/${master.pid}/status`, 'utf8')
  return Number(/^VmHWM:\s+(\d+)/m.exec(status)![1]) / 1_024
}
