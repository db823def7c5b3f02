// The scheduler is killed repeatedly, often while a run starts. Each due time must still get
// exactly one run.

import t from 'tap'
import { SeededRandom } from '../../src/base/random.ts'
import { TestBed } from './test-bed.ts'

const MINUTE = 60_000
const ROUNDS = 15

const JOBS = {
  parallel: { schedule: 'R/2026-01-01T00:01:00Z/PT1M', concurrent: true, catchUp: 'all' },
  queue: { schedule: 'R/2026-01-01T00:02:00Z/PT2M', catchUp: 'all' },
  cron: { schedule: '*/3 * * * *', catchUp: 'all', retries: 0 },
  child: { parents: ['queue'] },
} as const
const FIRST = { parallel: 1, queue: 2, cron: 3 } as const

export function killSchedulers(seeds: readonly number[]): void {
  for (const seed of seeds) {
    t.test(`seed ${seed}`, async t => {
      const random = new SeededRandom([seed, 5])
      const bed = new TestBed({ seed, agents: 2, commitMs: 100 })
      await bed.advance(5_000)
      for (const [name, job] of Object.entries(JOBS)) await bed.post({ ...job, name, command: 'x' })
      for (let round = 0; round < ROUNDS; round++) {
        const untilDueMs = MINUTE - (bed.nowMs % MINUTE)
        await bed.advance(untilDueMs + random.next() * (random.next() < 0.8 ? 400 : MINUTE))
        bed.kill()
        await bed.advance(random.next() * (random.next() < 0.8 ? 2_000 : 3 * MINUTE))
        bed.start()
      }
      await bed.advance(10 * MINUTE)
      const endMs = bed.nowMs - 2_000
      for (const [name, minutes] of Object.entries(FIRST)) {
        const expected: string[] = []
        const firstMs = Date.parse('2026-01-01T00:00Z') + minutes * MINUTE
        for (let ms = firstMs; ms < endMs; ms += minutes * MINUTE) {
          expected.push(new Date(ms).toISOString())
        }
        const found = bed.startsOf(name).map(start => start.split('/')[0]!)
        t.same(found.toSorted().slice(0, expected.length), expected, name)
      }
      const ends = bed.startsOf('queue').length - bed.startsOf('child').length
      t.ok(ends === 0 || ends === 1, 'the child follows each run of its parent')
      await bed.stop()
    })
  }
}
