import t from 'tap'
import {
  type Comparison,
  rowsOf,
  sideOf,
  timeText,
  verdictOf,
} from '../../examples/demo/comparison.ts'
import { loadOf, type Scale, type Team, TEAMS } from '../../examples/demo/load.ts'
import { cut, machinesNeeded, peakOf } from '../../examples/demo/needed.ts'
import { clockOf, PAGE, viewOf } from '../../examples/demo/page/page.ts'
import { servePage } from '../../examples/demo/page/serve.ts'
import {
  type Piece,
  piecesOf,
  sumOf,
  waitsAlone,
  waitsApart,
  waitsTogether,
} from '../../examples/demo/replay.ts'
import { tableOf } from '../../examples/demo/table.ts'

const scaleOf = (machines: number): Scale => ({
  machines,
  machine: { cpus: 16, mem: 65_536 },
  dayMs: 24 * 60 * 60_000,
  larger: 2,
})

const piece = (team: Team, atMs: number, durationMs: number): Piece => ({ team, atMs, durationMs })

t.test('on a partition, work waits for the first free slot', async t => {
  const pieces = [0, 0, 1, 2].map(atMs => piece('builds', atMs, 10))
  t.strictSame(waitsAlone(pieces, 2), [0, 0, 9, 8])
  t.strictSame(waitsAlone(pieces, 4), [0, 0, 0, 0])
})

t.test('on a shared pool, builds preempt batch tasks, which restart', async t => {
  const needs = { cpus: 1, mem: 1 }
  const all = { builds: needs, services: needs, batch: needs }
  const pieces = [piece('batch', 0, 10), piece('builds', 4, 10), piece('builds', 5, 10)]
  const play = (builds: number) =>
    waitsTogether(pieces, all, needs, 1, { builds, services: 0, batch: 0 })
  const { builds, batch } = play(1)
  t.match([builds.medianMs, builds.p95Ms], [0, 9], 'the second build waits for the first')
  t.equal(batch.medianMs, 24)
  t.equal(play(0).batch.medianMs, 0, 'nothing was promised to builds')
})

t.test('all pieces of the load are replayed', async t => {
  const load = loadOf(1, scaleOf(20))
  const pieces = piecesOf(load)
  const count = (team: Team) => pieces.filter(it => it.team === team).length
  t.equal(count('builds'), load.builds.length)
  t.equal(count('batch'), load.jobs.flatMap(({ tasks }) => tasks).length)
  t.ok(count('services') >= peakOf(load))
  t.ok(pieces.every(({ atMs, durationMs }) => durationMs > 0 && atMs >= 0))
})

t.test('sharing needs no more machines for the same waiting times', async t => {
  for (let seed = 1; seed <= 8; seed++) {
    const scale = scaleOf(20 + seed * 4)
    const load = loadOf(seed, scale)
    const partitions = cut(load, scale)
    t.equal(sumOf(partitions), scale.machines)
    const pieces = piecesOf(load)
    const apart = waitsApart(pieces, load.needs, scale.machine, partitions)
    const together = waitsTogether(pieces, load.needs, scale.machine, scale.machines, partitions)
    t.equal(apart.services.p95Ms, 0, 'the partition of services is large enough')
    for (const team of TEAMS) {
      const [shared, own] = [together[team], apart[team]]
      t.equal(shared.count, own.count)
      t.ok(shared.medianMs <= own.medianMs && shared.p95Ms <= own.p95Ms, `${team}, seed ${seed}`)
    }
    const needed = machinesNeeded(load, scale.machine, partitions)
    t.ok(needed.pool <= sumOf(needed.partitions), JSON.stringify(needed))
    t.ok(sumOf(needed.partitions) <= scale.machines)
    const fewer = waitsTogether(pieces, load.needs, scale.machine, needed.pool - 1, partitions)
    t.ok(
      TEAMS.some(
        team =>
          fewer[team].p95Ms > apart[team].p95Ms || fewer[team].medianMs > apart[team].medianMs,
      ),
      'with one machine less somebody waits longer',
    )
  }
})

function comparison(): Comparison {
  const used = { cpus: 4, mem: 40 }
  const day = {
    capacity: { cpus: 16, mem: 100 },
    samples: [0, 1, 2].map(hour => ({
      atMs: hour * 3_600_000,
      used: { builds: used, services: used, batch: used },
      waiting: { builds: 3 * hour, services: 0, batch: 0 },
    })),
    works: [{ team: 'builds' as const, needs: used, wantedMs: 0, startedMs: 90_000 }],
  }
  const partitions = { builds: 4, services: 3, batch: 3 }
  const dayMs = 24 * 3_600_000
  return { title: 'Ten machines', dayMs, partitions, shared: sideOf(day), partitioned: sideOf(day) }
}

t.test('the table has 80 columns, and all figures of the page with their definitions', async t => {
  const needed = { pool: 8, partitions: { builds: 4, services: 3, batch: 3 } }
  const all = { ...comparison(), needed }
  const table = tableOf(all)
  t.ok(table.split('\n').every(line => line.length <= 80))
  const page = viewOf(all)
  t.ok(table.startsWith('Ten machines\n') && page.includes('Ten machines'))
  for (const { name, shared, partitioned, definition } of rowsOf(all)) {
    t.ok(table.includes(name) && page.includes(name), name)
    t.ok(table.includes(shared) && page.includes(shared), shared)
    t.ok(table.includes(partitioned) && page.includes(partitioned), partitioned)
    t.ok(page.includes(definition))
  }
  t.match(verdictOf(all), /needs 20 % fewer machines .* does 25 % more/)
})

t.test('the number of machines needed is shown only at the end', async t => {
  t.equal(verdictOf(comparison()), undefined)
  t.notMatch(tableOf(comparison()), /Machines needed/)
  t.equal(clockOf(comparison()), '2:00 on this day')
})

t.test('durations are shown in a suitable unit', async t => {
  const times = [80, 9_940, 45_000, 300_000, 7_200_000].map(timeText)
  t.strictSame(times, ['0.1 s', '9.9 s', '45 s', '5 min', '2.0 h'])
})

t.test('the page is served, and shows the latest state', async t => {
  const page = await servePage(0)
  t.teardown(page.stop)
  const get = async (path: string) => {
    const answer = await fetch(new URL(path, page.url))
    return { status: answer.status, text: await answer.text() }
  }
  t.strictSame(await get('/'), { status: 200, text: PAGE })
  t.match(await get('/view'), { status: 200, text: /The clusters are starting/ })
  page.show(comparison())
  t.match(await get('/view?again'), { status: 200, text: /Waiting builds, now: 6/ })
  t.match(await get('/demo.css'), { status: 200 })
  t.match(await get('/../package.json'), { status: 404 })
})
