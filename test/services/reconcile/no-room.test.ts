// Apps for whose instances the cluster has too little room.

import t from 'tap'
import { Services } from '../services.ts'

const check = { protocol: 'HTTP', intervalSeconds: 5, timeoutSeconds: 1, gracePeriodSeconds: 0 }
/** Agents make the first check, and the leader the second. */
const healthChecks = [{ protocol: 'COMMAND', command: { value: 'true' }, delaySeconds: 0 }, check]
const WEB = { id: '/web', cmd: 'serve', cpus: 0.1, mem: 32, instances: 8, healthChecks }

/** Four of the eight instances run. `falls` makes those four fail their checks. */
async function halfPlaced() {
  const ill = new Set<number>()
  const bed = new Services({ agents: 1, ask: async ({ port }) => (ill.has(port) ? 500 : 200) })
  await bed.advance(2_000)
  await bed.post({ ...WEB, constraints: [['hostname', 'MAX_PER', '4']] })
  await bed.advance(20_000)
  const first = await bed.tasks('/web')
  const falls = (): void => {
    for (const { ports } of first) ill.add(ports[0]!)
  }
  const left = async (): Promise<number> =>
    (await bed.running('/web')).filter(id => first.some(task => task.id === id)).length
  return { bed, falls, left }
}

t.test('unhealthy instances are replaced, a quarter of the running ones at a time', async t => {
  const { bed, falls, left } = await halfPlaced()
  t.equal(await left(), 4)
  falls()
  await bed.advance(60_000)
  t.equal(await left(), 3)
  await bed.advance(240_000)
  t.equal(await left(), 0)
  t.match(await bed.app('/web'), { tasksRunning: 4, tasksHealthy: 4 })
  await bed.stop()
})

for (const order of ['before', 'after']) {
  t.test(`an update that fits nowhere stops nothing ${order} a scheduler restart`, async t => {
    const bed = new Services({ agents: 1 })
    t.teardown(() => bed.stop())
    await bed.advance(2_000)
    const upgradeStrategy = { minimumHealthCapacity: 0, maximumOverCapacity: 0 }
    await bed.post({ id: '/web', cmd: 'serve', cpus: 0.1, mem: 32, upgradeStrategy })
    await bed.advance(10_000)
    const tasks = await bed.running('/web')
    const update = () => bed.ask('PUT', '/v2/apps/web', { mem: 900_000 })
    if (order === 'before') await update()
    bed.kill()
    bed.start()
    await bed.advance(30_000)
    if (order === 'after') await update()
    await bed.advance(30_000)
    t.equal(tasks.length, 1)
    t.strictSame(await bed.running('/web'), tasks)
    t.match((await bed.app('/web')).waitsFor, /more mem/)
  })
}
