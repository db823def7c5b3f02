import t from 'tap'
import type { Side } from '../../examples/demo/comparison.ts'
import { loadOf } from '../../examples/demo/load.ts'
import { cut } from '../../examples/demo/needed.ts'
import { playDay, virtualScale } from '../../examples/demo/virtual/days.ts'

const seconds = (ms: number): number => ms / 1_000

t.test('a virtual day on one pool and on three partitions, under the real master', async t => {
  const seed = 1
  const scale = virtualScale(12)
  const load = loadOf(seed, scale)
  const partitions = cut(load, scale)
  const looks: Side[] = []
  const shared = await playDay({ seed, scale, partitions, isShared: true }, it => looks.push(it))
  const apart = await playDay({ seed, scale, partitions, isShared: false }, () => {})

  t.equal(looks.length, 24)
  for (const { figures, samples, capacity } of [shared, apart]) {
    t.equal(figures.waits.builds.count, load.builds.length)
    t.ok(seconds(figures.waits.services.p95Ms) < 15, 'services get what they were promised')
    t.ok(samples.some(({ used }) => used.batch.cpus > 0 && used.builds.cpus > 0))
    t.ok(figures.peak.cpus <= 1 && figures.peak.mem <= 1, `within ${JSON.stringify(capacity)}`)
  }
  t.equal(apart.figures.lost, 0, 'nobody borrows from a partition')
  for (const team of ['builds', 'batch'] as const) {
    const [pool, own] = [shared.figures.waits[team], apart.figures.waits[team]]
    const text = `${team}: ${JSON.stringify(pool)}, ${JSON.stringify(own)}`
    t.ok(pool.medianMs <= own.medianMs && pool.p95Ms <= own.p95Ms, text)
  }
  t.ok(shared.figures.use.cpus >= apart.figures.use.cpus)
})
