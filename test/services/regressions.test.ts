// Bugs that the simulation of services has found.

import t from 'tap'
import { MASTER } from '../../src/sim/cluster.ts'
import { Services } from './services.ts'

const DATABASE = {
  id: '/db',
  cmd: 'serve',
  container: {
    type: 'MESOS',
    volumes: [{ containerPath: 'data', mode: 'RW', persistent: { size: 100 } }],
  },
}

/** The master applies the CREATE to its own state, but the operation never reaches the agent. */
async function withLostCreate(meanwhile: (bed: Services) => Promise<unknown>): Promise<Services> {
  const bed = new Services({ agents: 1, settings: { role: 'data' } })
  await bed.advance(2_000)
  const { cluster } = bed
  const [agent] = cluster.agents
  const cut = cluster.world.partition([MASTER], [agent!.address])
  await bed.post(DATABASE)
  await bed.advance(5_000)
  await meanwhile(bed)
  cluster.crashAgent(agent!)
  await bed.advance(1_000)
  cut.mend()
  cluster.restartAgent(agent!, { cleanup: true })
  await bed.advance(300_000)
  return bed
}

t.test('a volume that the master offers, but the agent never made, is created again', async t => {
  const bed = await withLostCreate(async () => {})
  t.equal((await bed.running('/db')).length, 1)
  await bed.stop()
})

t.test('a volume that is destroyed before it exists leaves no record', async t => {
  const bed = await withLostCreate(it => it.ask('DELETE', '/v2/apps/db'))
  t.strictSame(await bed.json('GET', '/v2/volumes'), { volumes: [] })
  await bed.stop()
})

t.test('an app that a forced deployment takes over keeps its size until its step', async t => {
  const bed = new Services({
    agents: 2,
    program: command => (command === 'fail' ? { durationMs: 100, exitCode: 1 } : {}),
  })
  const put = (cmd: string, front: object) =>
    bed.ask('PUT', '/v2/groups/shop', {
      apps: [
        { id: 'back', cmd, cpus: 0.1 },
        { id: 'front', cmd, cpus: 0.1, dependencies: ['/shop/back'], ...front },
      ],
    })
  await bed.advance(2_000)
  await put('serve', { instances: 1 })
  await bed.advance(10_000)
  await put('serve 2', { instances: 3, labels: { MARATHON_MIN_READY_SECONDS: '600' } })
  await bed.advance(10_000)
  await bed.ask('PUT', '/v2/apps/shop/back?force=true', { cmd: 'fail' })
  await bed.advance(10_000)
  t.equal((await bed.running('/shop/front')).length, 3)
  await bed.stop()
})

t.test('a volume is found soon if its agent gets a new id during a failover', async t => {
  const bed = new Services({ agents: 1, settings: { role: 'data' } })
  const { cluster } = bed
  await bed.advance(2_000)
  await bed.post(DATABASE)
  await bed.advance(5_000)
  cluster.crashMaster()
  cluster.crashAgent(cluster.agents[0]!)
  await cluster.startMaster()
  cluster.restartAgent(cluster.agents[0]!, { cleanup: true })
  await bed.advance(120_000)
  t.equal(cluster.agents[0]!.processes.alive, 1)
  t.equal(cluster.agents[0]!.volumes.paths.length, 1)
  await bed.stop()
})
