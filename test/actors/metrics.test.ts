// Counters, gauges and timings, as a JSON snapshot and as text for Prometheus.

import t from 'tap'
import { Metrics, timedBy } from '../../src/actors/metrics.ts'
import { VirtualClock } from '../../src/sim/virtual-clock.ts'
import fc from '../properties.ts'
import { A, withStage } from './probe.ts'

const clock = new VirtualClock()

t.test('reading many metrics yields to the event loop', async t => {
  let nowMs = 0
  let pauses = 0
  const busy = {
    now: () => nowMs++,
    wall: () => 0,
    delay: () => ({ cancel: () => {} }),
    soon: (go: () => void, letOthers = false) => {
      if (letOthers) pauses++
      queueMicrotask(go)
    },
  }
  const metrics = new Metrics()
  metrics.gauges(() => Array.from({ length: 100 }, (_, i) => [`many/${i}`, i] as const))
  t.equal(Object.keys(await metrics.snapshot(busy)).length, 100)
  t.ok(pauses > 10, `${pauses} pauses`)
  const before = pauses
  t.match(await metrics.prometheus(busy, undefined, true), /^many_99 99$/m)
  t.ok(pauses > 2 * before, 'and while the text is written')
})

t.test('a snapshot is flat and sorted', async t => {
  const metrics = new Metrics()
  metrics.counter('z/count').increment(3)
  const counter = metrics.counter('b')
  counter.increment()
  counter.increment()
  metrics.gauge('a', () => 0.5)
  metrics.gauge('later', () => Promise.resolve(7))
  metrics.timing('never_ms')
  const snapshot = await metrics.snapshot(clock)
  t.strictSame(snapshot, { a: 0.5, b: 2, later: 7, 'z/count': 3 })
  t.strictSame(Object.keys(snapshot), ['a', 'b', 'later', 'z/count'])
  t.equal(counter.value, 2)
})

t.test('a name can be taken only once', async t => {
  const metrics = new Metrics()
  metrics.counter('a')
  for (const again of ['counter', 'timing'] as const) {
    t.throws(() => metrics[again]('a'), { message: /'a' already exists/ }, again)
  }
  t.throws(() => metrics.gauge('a', () => 1), { message: /'a' already exists/ })
  metrics.remove('a')
  t.doesNotThrow(() => metrics.gauge('a', () => 1))
})

t.test('gauges that fail or are late are left out', async t => {
  const metrics = new Metrics()
  metrics.gauge('good', () => 1)
  metrics.gauge('throws', () => {
    throw new Error('no')
  })
  metrics.gauge('rejects', () => Promise.reject(new Error('no')))
  metrics.gauge('odd', () => Number.NaN)
  let answer = (_value: number): void => {}
  metrics.gauge('late', () => new Promise(resolve => (answer = resolve)))
  let taken: Record<string, number> | undefined
  void metrics.snapshot(clock, 10_000).then(snapshot => (taken = snapshot))
  await clock.advance(9_999)
  t.equal(taken, undefined, 'waits for as long as was asked')
  await clock.advance(1)
  t.strictSame(taken, { good: 1 })
  answer(2)
  await clock.settle()
  t.strictSame(taken, { good: 1 }, 'what was handed out does not change')
  const whole = metrics.snapshot(clock)
  answer(3)
  t.strictSame(await whole, { good: 1, late: 3 })
  t.equal(clock.pending, 0)
})

t.test('percentiles of a timing are those of its latest measurements', async () => {
  const dumb = (values: readonly number[], share: number): number => {
    const sorted = [...values].sort((a, b) => a - b)
    const at = share * (sorted.length - 1)
    const below = sorted[Math.floor(at)]!
    return below + (sorted[Math.ceil(at)]! - below) * (at % 1)
  }
  const durations = fc.array(fc.nat(100_000), { minLength: 1, maxLength: 2_500 })
  await fc.assert(
    fc.asyncProperty(durations, async values => {
      const metrics = new Metrics()
      const timing = metrics.timing('x_ms')
      for (const ms of values) timing.record(ms)
      const latest = values.slice(-1_000)
      const snapshot = await metrics.snapshot(clock)
      const expected = {
        x_ms: values.at(-1),
        'x_ms/count': values.length,
        'x_ms/max': Math.max(...latest),
        'x_ms/min': Math.min(...latest),
        'x_ms/p50': dumb(latest, 0.5),
        'x_ms/p90': dumb(latest, 0.9),
        'x_ms/p95': dumb(latest, 0.95),
        'x_ms/p99': dumb(latest, 0.99),
        'x_ms/p999': dumb(latest, 0.999),
        'x_ms/p9999': dumb(latest, 0.9999),
      }
      if (JSON.stringify(snapshot) !== JSON.stringify(expected)) {
        throw new Error(`${JSON.stringify(snapshot)} is not ${JSON.stringify(expected)}`)
      }
    }),
    { numRuns: 30 },
  )
})

t.test('metrics are exported in the Prometheus text format', async t => {
  const metrics = new Metrics()
  metrics.counter('master/tasks_finished', 'Tasks that finished\nwell.').increment(2)
  metrics.counter('master_tasks/finished').increment(9)
  metrics.counter('all', null).increment(9)
  metrics.gauge('slave/cpus_percent', () => 0.25)
  metrics.gauge('slave/mem_total', () => 3, { help: 'Memory.', unit: 'megabytes' })
  metrics.gauge('gc/removed', () => 4, { help: 'Removed.', counts: true })
  metrics.gauge('broken', () => Number.NaN)
  metrics.gauges(() =>
    ['team-a', 'team_a', 'a\\b"c\nd', 'team-a'].map((role, i) => [
      `roles/${role}/${i}`,
      i,
      { name: 'role_share', labels: { role, kind: 'x' }, help: 'Share.' },
    ]),
  )
  const timing = metrics.timing('registrar/state_store_ms')
  timing.record(1000)
  timing.record(3000)
  metrics.timing('never_ms')
  t.equal(
    await metrics.prometheus(clock),
    [
      '# HELP all The same as all at /metrics/snapshot.',
      '# TYPE all untyped',
      'all 9',
      '# HELP gc_removed The same as gc/removed at /metrics/snapshot.',
      '# TYPE gc_removed untyped',
      'gc_removed 4',
      '# HELP gc_removed_total Removed.',
      '# TYPE gc_removed_total counter',
      'gc_removed_total 4',
      '# HELP master_tasks_finished The same as master/tasks_finished at /metrics/snapshot.',
      '# TYPE master_tasks_finished untyped',
      'master_tasks_finished 2',
      '# HELP master_tasks_finished_total Tasks that finished\\nwell.',
      '# TYPE master_tasks_finished_total counter',
      'master_tasks_finished_total 2',
      '# HELP never_seconds never_ms',
      '# TYPE never_seconds summary',
      'never_seconds_sum 0',
      'never_seconds_count 0',
      '# HELP registrar_state_store_seconds registrar/state_store_ms',
      '# TYPE registrar_state_store_seconds summary',
      'registrar_state_store_seconds{quantile="0.5"} 2',
      'registrar_state_store_seconds{quantile="0.9"} 2.8',
      'registrar_state_store_seconds{quantile="0.95"} 2.9',
      'registrar_state_store_seconds{quantile="0.99"} 2.98',
      'registrar_state_store_seconds{quantile="0.999"} 2.998',
      'registrar_state_store_seconds{quantile="0.9999"} 2.9998',
      'registrar_state_store_seconds_sum 4',
      'registrar_state_store_seconds_count 2',
      '# HELP role_share Share.',
      '# TYPE role_share gauge',
      'role_share{role="team-a",kind="x"} 0',
      'role_share{role="team_a",kind="x"} 1',
      'role_share{role="a\\\\b\\"c\\nd",kind="x"} 2',
      '# HELP slave_cpus_percent slave/cpus_percent',
      '# TYPE slave_cpus_percent gauge',
      'slave_cpus_percent 0.25',
      '# HELP slave_mem_bytes Memory.',
      '# TYPE slave_mem_bytes gauge',
      'slave_mem_bytes 3145728',
      '# HELP slave_mem_total The same as slave/mem_total at /metrics/snapshot.',
      '# TYPE slave_mem_total untyped',
      'slave_mem_total 3',
      '',
    ].join('\n'),
  )
})

t.test("Prometheus' text has the names and units of version 0.1.0, too", async t => {
  const metrics = new Metrics()
  metrics.gauge('slave/mem_total', () => 3, { help: 'Memory.', unit: 'megabytes' })
  metrics.timing('store_ms').record(3000)
  metrics.gauges(() => [
    ['roles/a/share', 0.5, { name: 'share', labels: { role: 'a' }, help: 'S' }],
  ])
  const usual = await metrics.prometheus(clock)
  t.match(usual, '# TYPE slave_mem_total untyped\nslave_mem_total 3\n')
  t.notMatch(usual, /^(store_ms|roles)/m, 'promtool objects to these')
  const all = await metrics.prometheus(clock, undefined, true)
  t.match(all, '\nstore_ms{quantile="0.5"} 3000\n')
  t.match(all, '\nstore_ms_sum 3000\nstore_ms_count 1\n')
  t.match(all, '# TYPE roles_a_share untyped\nroles_a_share 0.5\n')
  t.match(all, '\nstore_seconds_sum 3\n')
})

t.test('Prometheus names do not start with a digit', async t => {
  const metrics = new Metrics()
  metrics.counter('2nd/p99').increment()
  metrics.counter('disk0/p50').increment()
  t.equal(
    await metrics.prometheus(clock),
    [
      '# HELP _2nd_p99 The same as 2nd/p99 at /metrics/snapshot.',
      '# TYPE _2nd_p99 untyped',
      '_2nd_p99 1',
      '# HELP _2nd_p99_total 2nd/p99',
      '# TYPE _2nd_p99_total counter',
      '_2nd_p99_total 1',
      '# HELP disk0_p50 The same as disk0/p50 at /metrics/snapshot.',
      '# TYPE disk0_p50 untyped',
      'disk0_p50 1',
      '# HELP disk0_p50_total disk0/p50',
      '# TYPE disk0_p50_total counter',
      'disk0_p50_total 1',
      '',
    ].join('\n'),
  )
})

t.test('dynamically named gauges appear and disappear', async t => {
  const metrics = new Metrics()
  const roles = new Map([['roles/a', 1]])
  metrics.counter('taken').increment()
  const scope = metrics.scope()
  scope.gauges(() => [...roles, ['taken', 9], ['odd', Number.NaN]])
  metrics.gauges(() => {
    throw new Error('no')
  })
  t.strictSame(await metrics.snapshot(clock), { 'roles/a': 1, taken: 1 })
  roles.clear()
  roles.set('roles/b', 2)
  t.strictSame(await metrics.snapshot(clock), { 'roles/b': 2, taken: 1 })
  t.equal(
    await metrics.prometheus(clock),
    [
      '# HELP roles_b roles/b',
      '# TYPE roles_b gauge',
      'roles_b 2',
      '# HELP taken The same as taken at /metrics/snapshot.',
      '# TYPE taken untyped',
      'taken 1',
      '# HELP taken_total taken',
      '# TYPE taken_total counter',
      'taken_total 1',
      '',
    ].join('\n'),
  )
  scope.clear()
  t.strictSame(await metrics.snapshot(clock), { taken: 1 })
})

t.test("an actor's metrics end with it", async t => {
  await withStage(t, async ({ world, probe, runtime }) => {
    const start = () =>
      probe(A, { initialize: self => self.counter('probe/starts').increment() }, 'x')
    const { pid } = start()
    await world.settle()
    const { metrics } = runtime(A)
    const own = async () =>
      Object.entries(await metrics.snapshot(world.clock)).filter(([name]) =>
        name.startsWith('probe/'),
      )
    t.strictSame(await own(), [['probe/starts', 1]])
    runtime(A).terminate(pid)
    await world.settle()
    t.strictSame(await own(), [])
    start()
    await world.settle()
    t.strictSame(runtime(A).actors, ['x'], 'it may start again')
    t.strictSame(await own(), [['probe/starts', 1]])
  })
})

t.test('work is timed, whether it succeeds or fails', async t => {
  const clock = new VirtualClock()
  const tookMs: number[] = []
  const timed = timedBy(clock, { record: ms => void tookMs.push(ms) })
  const after = (ms: number) => new Promise<void>(resolve => clock.delay(ms, resolve))
  const done = timed(() => after(30).then(() => 'done'))
  const failed = timed(async () => {
    await after(50)
    throw new Error('no')
  })
  const refused = t.rejects(failed, { message: 'no' })
  t.strictSame(tookMs, [])
  await clock.advance(100)
  t.equal(await done, 'done')
  await refused
  t.strictSame(tookMs, [30, 50])
})

t.test('a scope removes what was registered through it, and nothing else', async t => {
  const metrics = new Metrics()
  metrics.counter('other').increment()
  const scope = metrics.scope()
  const fill = () => {
    scope.counter('a').increment()
    scope.gauge('b', () => 2)
    scope.timing('c_ms').record(3)
    scope.gauges(() => [['d', 4]])
  }
  fill()
  t.throws(() => scope.counter('other'), { message: /already exists/ })
  const names = async () =>
    Object.keys(await metrics.snapshot(clock)).filter(name => !name.includes('/'))
  t.strictSame(await names(), ['a', 'b', 'c_ms', 'd', 'other'])
  scope.clear()
  t.strictSame(await names(), ['other'], 'a name that it could not have is not its own')
  fill()
  t.strictSame(await names(), ['a', 'b', 'c_ms', 'd', 'other'], 'it can be used again')
  scope.clear()
  scope.clear()
  t.strictSame(await names(), ['other'])
})
