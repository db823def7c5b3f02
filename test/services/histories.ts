// Services through random histories: people change apps while schedulers, masters and agents die.
// When all is quiet again, exactly what was asked for runs.

import t from 'tap'
import { SeededRandom } from '../../src/base/random.ts'
import { Services } from './services.ts'

const APPS = ['/web', '/shop/cart', '/shop/pay']
const ROUNDS = 25
const SECOND = 1_000

export function liveThrough(seeds: readonly number[]): void {
  for (const seed of seeds) {
    t.test(`seed ${seed}`, async t => {
      const random = new SeededRandom([seed, 21])
      const bed = new Services({ seed, agents: 4, commitMs: 50 })
      const { cluster } = bed
      const one = <T>(list: readonly T[]): T => list[random.integer(list.length)]!
      const wanted = new Map<string, number>()
      await bed.advance(2 * SECOND)

      const acts: Readonly<Record<string, () => unknown>> = {
        put: async () => {
          const id = one(APPS)
          const instances = random.integer(7)
          const app = { cmd: `serve ${random.integer(3)}`, cpus: 0.1, mem: 32, instances }
          const answer = await bed.ask('PUT', `/v2/apps${id}?force=true`, app)
          t.ok(answer.status === 200 || answer.status === 201, `${answer.status}`)
          wanted.set(id, instances)
        },
        restart: () => bed.ask('POST', `/v2/apps${one(APPS)}/restart?force=true`),
        remove: async () => {
          const id = one(APPS)
          await bed.ask('DELETE', `/v2/apps${id}`)
          wanted.delete(id)
        },
        kill: async () => {
          const [first] = await bed.running(one(APPS)).catch(() => [])
          if (first !== undefined) await bed.ask('POST', '/v2/tasks/delete', { ids: [first] })
        },
        scheduler: async () => {
          bed.kill()
          await bed.advance(random.next() * 20 * SECOND)
          bed.start()
        },
        master: async () => {
          cluster.crashMaster()
          await bed.advance(random.next() * 20 * SECOND)
          cluster.bootMaster()
        },
        agent: async () => {
          const host = one(cluster.agents)
          if (cluster.isDown(host.address)) return
          cluster.crashMachine(host)
          await bed.advance(random.next() * 10 * SECOND)
          cluster.restartAgent(host)
        },
      }
      const likely = ['put', 'put', 'put', 'restart', 'remove', 'kill', 'kill']
      for (let round = 0; round < ROUNDS; round++) {
        const name = random.next() < 0.7 ? one(likely) : one(['scheduler', 'master', 'agent'])
        await acts[name]!()
        await bed.advance(random.next() * (random.next() < 0.5 ? 500 : 15 * SECOND))
      }
      await bed.advance(1_500 * SECOND)
      t.strictSame(await bed.json('GET', '/v2/deployments'), [], 'all deployments have ended')
      for (const [id, instances] of wanted) t.equal((await bed.running(id)).length, instances, id)
      const sum = [...wanted.values()].reduce((all, instances) => all + instances, 0)
      const { frameworks } = await cluster.state()
      t.equal(frameworks.flatMap(({ tasks }) => tasks).length, sum, 'nothing else runs')
      await bed.stop()
    })
  }
}
