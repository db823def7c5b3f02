// Random histories of one app: tasks that start, fail, get lost and come back, in upgrades and
// without.

import { ok } from 'node:assert/strict'
import t from 'tap'
import type { App } from '../../../src/services/model/app.ts'
import fc from '../../properties.ts'
import { seeds } from '../../seeds.ts'
import { Cluster } from './cluster.ts'
import { appOf, CHECKS, VOLUME } from './samples.ts'

const RUNS = seeds(100, 5000).length
const SHARES = [0, 0.25, 0.5, 1]

const KINDS = [
  'launch',
  'launch',
  'launch',
  'run',
  'run',
  'run',
  'run',
  'pass',
  'pass',
  'pass',
  'fail checks',
  'fail',
  'lose',
  'find',
  'wait',
  'deaf',
  'hearing',
  'scale',
  'upgrade',
] as const
type Deed = readonly [kind: (typeof KINDS)[number], number: number]

const strategy = fc
  .constantFrom('disabled' as const, 0, 60, 600)
  .map(after =>
    after === 'disabled'
      ? ('disabled' as const)
      : { inactiveAfterSeconds: after / 2, expungeAfterSeconds: after },
  )
const plain = fc.record({
  instances: fc.integer({ min: 0, max: 6 }),
  upgradeStrategy: fc.record({
    minimumHealthCapacity: fc.constantFrom(...SHARES),
    maximumOverCapacity: fc.constantFrom(...SHARES),
  }),
  unreachableStrategy: strategy,
  healthChecks: fc.constantFrom([], CHECKS),
  killSelection: fc.constantFrom('YOUNGEST_FIRST' as const, 'OLDEST_FIRST' as const),
})
const single = fc.record({
  instances: fc.constantFrom(0, 1),
  labels: fc.constant({ MARATHON_SINGLE_INSTANCE_APP: 'true' }),
  upgradeStrategy: fc.constant({ minimumHealthCapacity: 0, maximumOverCapacity: 0 }),
  unreachableStrategy: strategy,
  healthChecks: fc.constantFrom([], CHECKS),
})
const resident = fc.record({
  instances: fc.integer({ min: 0, max: 4 }),
  container: fc.constant(VOLUME.container!),
  unreachableStrategy: fc.constant('disabled' as const),
  upgradeStrategy: fc.constantFrom(...SHARES).map(minimumHealthCapacity => ({
    minimumHealthCapacity,
    maximumOverCapacity: 0,
  })),
})
const deed = fc.tuple(fc.constantFrom(...KINDS), fc.nat(20))
const deeds = fc.array(deed, { minLength: 10, maxLength: 80, size: 'max' })

/** Version 2030 has day 1, and so on. */
const versionOf = (number: number): string => new Date(Date.UTC(2030, 0, number)).toISOString()

class History {
  readonly cluster: Cluster
  readonly #fields: Partial<App>
  #version = 1

  constructor(fields: Partial<App>) {
    this.#fields = fields
    this.cluster = new Cluster(appOf(fields, versionOf(1)))
    this.rest()
  }

  do([kind, number]: Deed): void {
    const { cluster } = this
    const { live, app } = cluster
    const task = live[number % live.length]
    const running = live.filter(({ state }) => state === 'TASK_RUNNING')
    const busy = running[number % running.length]
    if (kind === 'launch') cluster.launch(1 + (number % 3))
    if (kind === 'run' && task) {
      cluster.step(task, task.state === 'TASK_STAGING' ? 'TASK_STARTING' : 'TASK_RUNNING')
    }
    if (kind === 'pass' && busy) cluster.probe(busy, true)
    if (kind === 'fail checks' && busy) for (let i = 0; i < 5; i++) cluster.probe(busy, false)
    if (kind === 'fail' && task) cluster.step(task, number % 2 ? 'TASK_FAILED' : 'TASK_FINISHED')
    if (kind === 'lose') cluster.lose(number % 4)
    if (kind === 'find') cluster.find(number % 4)
    if (kind === 'wait') cluster.wait(number * 30_000)
    if (kind === 'deaf') cluster.isDeaf = true
    if (kind === 'hearing') cluster.isDeaf = false
    if (kind === 'scale') {
      const most = Math.max(1, this.#fields.instances ?? 1)
      const instances = number % (most + 1)
      cluster.deploy({ ...app, instances }, 'ScaleApplication')
    }
    if (kind === 'upgrade') {
      const fields = { ...this.#fields, instances: app.instances }
      cluster.deploy(appOf(fields, versionOf(++this.#version)), 'RestartApplication')
    }
  }

  /** Nothing fails any more. */
  rest(): void {
    const { cluster } = this
    cluster.isDeaf = false
    for (const agent of [0, 1, 2, 3]) cluster.find(agent)
    for (let round = 0; round < 100; round++) {
      if (cluster.decision.waitsFor === '' && cluster.change === null) return
      cluster.launch(100)
      for (const state of ['TASK_STARTING', 'TASK_RUNNING'] as const) {
        for (const task of cluster.live) {
          if (task.state !== 'TASK_RUNNING') cluster.step(task, state)
        }
      }
      for (const task of cluster.live) cluster.probe(task, true)
      cluster.wait(15_000)
    }
    ok(false, `${cluster.change} does not end: ${JSON.stringify(cluster.decision)}`)
  }
}

for (const [name, fields] of Object.entries({ plain, single, resident })) {
  t.test(`all promises are kept for ${name} apps`, async () => {
    const property = fc.property(fields, deeds, (chosen: Partial<App>, done) => {
      const history = new History(chosen)
      for (const deed of done) history.do(deed)
      history.rest()
      const { live, app, instances } = history.cluster
      ok(live.length === app.instances, `${live.length} tasks run, not ${app.instances}`)
      const resting = [...instances.values()].filter(({ goal }) => goal === 'rest').length
      ok(instances.size - resting === app.instances, 'instances are left behind')
    })
    fc.assert(property, { numRuns: RUNS })
  })
}
