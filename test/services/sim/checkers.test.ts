// The checks of the schedulers' simulation find what they are for.

import t from 'tap'
import type { Change, Store } from '../../../src/failover/store.ts'
import { ServiceState } from '../../../src/services/state/state.ts'
import { PossibleStates } from './possible-states.ts'
import { judgeKills } from './kill-checker.ts'
import { RunChecker } from './run-checker.ts'
import type { Seen } from './task-watch.ts'
import { StoreWatch } from './watched-store.ts'
import { ApiBed } from '../api-bed.ts'
import { Services } from '../services.ts'

t.test('a request without an answer may take effect late, and an acknowledged one must', t => {
  const belief = new PossibleStates(0)
  belief.confirm(() => [1], 0)
  t.ok(belief.allows(1))
  t.notOk(belief.allows(0), 'an acknowledged change is lost')
  belief.doubt(() => [2], 1_000)
  belief.confirm(() => [3], 2_000)
  t.ok(belief.allows(3) && belief.allows(2))
  t.notOk(belief.allows(1))
  belief.confirm(() => [4], 1_000_000)
  t.notOk(belief.allows(2), 'nothing takes that long')
  t.end()
})

t.test('a leader that has not read all writes, and two that write', async t => {
  const problems: string[] = []
  const watch = new StoreWatch('jobs', text => problems.push(text))
  const storeWith = (writes: number): Store => ({
    tables: new Map([['simulation', new Map([['writes', writes]])]]),
    commit: async () => {},
  })
  const change: Change = { table: 'a', key: 'b' }
  const first = watch.watch(storeWith(0), 'one')
  await first.commit([change])
  await first.commit([change])
  const second = watch.watch(storeWith(2), 'two')
  t.strictSame(problems, [])
  await second.commit([change])
  await first.commit([change])
  t.match(problems.splice(0), [/one has written number 3, as another one did/])
  watch.watch(storeWith(1), 'three')
  t.match(problems, [/three leads with 1 writes, and 3 were acknowledged/])
})

t.test('due times without a run, with two, and runs that overlap', t => {
  const problems: string[] = []
  const living = new Set<Seen>()
  const judge = new RunChecker(
    () => ({ living, all: new Map() }),
    text => problems.push(text),
  )
  const run = { job: 'a', attempt: 0, cause: 'schedule', failures: 0, drops: 0 }
  const record = (dueMs: number, fields: object) => ({
    table: 'runs',
    key: `${dueMs}:0:a`,
    value: { ...run, dueMs, roots: { a: dueMs }, ...fields },
  })
  judge.stored([
    { table: 'jobs', key: 'a', value: { name: 'a', overlap: 'queue' } },
    { table: 'positions', key: 'a', value: { nextMs: 50 } },
    record(10, { state: 'running' }),
    record(20, { state: 'launched', untilMs: 30 }),
    record(30, { state: 'skipped' }),
  ])
  const seen = (dueMs: number) => ({ job: 'a', dueMs, attempt: 0, taskId: `${dueMs}` }) as Seen
  living.add(seen(10))
  judge.began(seen(20))
  judge.began(seen(40))
  t.match(problems.splice(0), [/^20 begins while 10 goes on/, /^40 begins, and was not written/])
  judge.check([{ job: 'a', firstMs: 10, everyMs: 10 }], 50)
  t.match(problems, [/a has 2 runs for .*030Z/, /a has 0 runs for .*040Z/, /without a reason/])
  t.end()
})

t.test('instances that end without a reason', async t => {
  const problems: string[] = []
  const bed = new Services()
  await bed.advance(2_000)
  await bed.ask('PUT', '/v2/apps/web', { cmd: 'serve', instances: 2, cpus: 0.1, mem: 32 })
  await bed.advance(5_000)
  const state = new ServiceState(bed.tables)
  const marathon = {
    services: { ...new ApiBed().s, state, now: () => bed.nowMs },
    decide: () => {
      const [one] = [...state.instances.values()]
      state.put({ ...one!, goal: 'stop' })
      return { kills: [one!], events: [], failed: [], wakeAtMs: Infinity }
    },
  }
  judgeKills(marathon, text => problems.push(text))
  marathon.decide()
  t.match(problems, [/is killed though 2 are wanted and 2 are there/, /1 serve on: 2 have to/])
  await bed.stop()
})
