// Scheduler, master and agents crash. Each due time must complete, and no two of its attempts may
// overlap.

import t from 'tap'
import { SeededRandom } from '../../src/base/random.ts'
import { TestBed } from './test-bed.ts'

const MINUTE = 60_000
const ROUNDS = 10

export function injectFaults(seeds: readonly number[]): void {
  for (const seed of seeds) {
    t.test(`seed ${seed}`, async t => {
      const random = new SeededRandom([seed, 6])
      const upTo = (ms: number): number => ms * random.next()
      const bed = new TestBed({
        seed,
        agents: 3,
        commitMs: 100,
        program: () => ({ durationMs: upTo(2 * MINUTE) }),
      })
      const { cluster } = bed
      await bed.advance(5_000)
      const often = { concurrent: true, catchUp: 'all', retries: 20 }
      await bed.post({
        ...often,
        name: 'a',
        schedule: 'R40/2026-01-01T00:01:00Z/PT1M',
        command: 'x',
      })
      const faults = [
        async () => {
          bed.kill()
          await bed.advance(upTo(MINUTE))
          bed.start()
        },
        async () => {
          cluster.crashMaster()
          await bed.advance(upTo(MINUTE))
          cluster.bootMaster()
        },
        async () => {
          const host = cluster.agents[Math.floor(upTo(3))]!
          cluster.crashMachine(host)
          await bed.advance(upTo(3 * MINUTE))
          cluster.restartAgent(host)
        },
        async () => {
          const cut = cluster.world.partition([bed.runtime.address], ['10.0.0.1:5050'])
          await bed.advance(upTo(3 * MINUTE))
          cut.mend()
        },
      ]
      for (let round = 0; round < ROUNDS; round++) {
        await bed.advance(MINUTE - (bed.nowMs % MINUTE) + upTo(MINUTE))
        await faults[Math.floor(upTo(faults.length))]!()
      }
      await bed.advance(60 * MINUTE)
      const ended = (await bed.get('/job/history/a')) as { due: string; status: string }[]
      t.match(await bed.job('a'), { successCount: 40, errorCount: 0, schedule: /^R0/ })
      t.same(
        ended.filter(({ status }) => status !== 'Success' && status !== 'Fail'),
        [],
      )
      t.same(bed.duplicates, [])
      await bed.stop()
    })
  }
}
