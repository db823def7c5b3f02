// Instances whose app is gone end, also if a kill is lost.

import t from 'tap'
import { stopOrphans } from '../../../src/services/reconcile/orphans.ts'
import { Services } from '../services.ts'
import { instanceOf, NOW } from './samples.ts'

t.test('running instances are killed, and again until they have ended', t => {
  const running = instanceOf({ state: 'TASK_RUNNING' })
  const first = stopOrphans([running], NOW)
  t.strictSame(first.kill, [{ ...running, goal: 'stop', killedAtMs: NOW }])
  t.equal(first.wakeAtMs, NOW + 10_000)
  t.match(stopOrphans(first.put, NOW + 9_999), { put: [], kill: [], wakeAtMs: NOW + 10_000 })
  t.match(stopOrphans(first.put, NOW + 10_000), { kill: [{ killedAtMs: NOW + 10_000 }] })
  const back = instanceOf({ state: 'TASK_RUNNING', goal: 'expunge', killedAtMs: NOW })
  t.equal(stopOrphans([back], NOW + 10_000).kill.length, 1)
  t.end()
})

t.test('others are remembered until their agent is back, or forgotten', t => {
  const away = instanceOf({ state: 'TASK_UNREACHABLE' })
  const resting = instanceOf({ goal: 'rest' })
  t.strictSame(stopOrphans([away, resting], NOW), {
    put: [{ ...away, goal: 'expunge' }],
    kill: [],
    forget: [resting],
    wakeAtMs: Infinity,
  })
  t.end()
})

t.test(
  'a task that comes back after its app is gone ends, though the first kill is lost',
  async t => {
    const bed = new Services({ agents: 1 })
    const { cluster } = bed
    await bed.advance(2_000)
    await bed.ask('PUT', '/v2/apps/web', { cmd: 'serve', instances: 1, cpus: 0.1, mem: 32 })
    await bed.advance(5_000)
    const [agent] = cluster.agents
    cluster.crashAgent(agent!)
    await bed.advance(100_000)
    await bed.ask('DELETE', '/v2/apps/web')
    await bed.advance(5_000)
    t.strictSame(await bed.json('GET', '/v2/deployments'), [])
    const lost = cluster.world.network.drop(({ message }) => message === 'agent.master/kill_task')
    cluster.restartAgent(agent!)
    await bed.advance(8_000)
    t.equal(agent!.processes.alive, 1)
    t.equal(lost.count, 1)
    lost.stop()
    await bed.advance(20_000)
    t.equal(agent!.processes.alive, 0)
    await bed.stop()
  },
)
