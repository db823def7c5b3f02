// A volume is found by its identity, whatever its agent is called now.

import t from 'tap'
import { MemoryCheckpoints } from '../../../src/sim/memory-checkpoints.ts'
import { Databases, database, pathOf } from './databases.ts'

const gone = (bed: Databases, value: string) =>
  void bed.cluster.request('/api/v1', {
    type: 'MARK_AGENT_GONE',
    mark_agent_gone: { agent_id: { value } },
  })

for (const isMarkedGone of [false, true]) {
  t.test(`an agent returns under a new id (marked gone: ${isMarkedGone})`, async t => {
    const bed = await Databases.start(t)
    await bed.deploy(database('db'))
    const [volume] = await bed.volumes()
    const host = bed.hostOf(volume!)
    bed.cluster.crashMachine(host)
    if (isMarkedGone) gone(bed, volume!.agentId)
    await bed.advance(200_000)
    t.strictSame(bed.mounted, [], 'nothing starts on an empty volume meanwhile')
    t.match((await bed.app('/shop/db')).waitsFor, volume!.host)
    // Without the link to its latest id an agent registers as a new one.
    host.checkpoints.links.clear()
    bed.cluster.restartAgent(host)
    await bed.advance(20_000)
    t.strictSame([bed.mounted, await bed.reserved()], [[volume!.id], { mem: 64, disk: 100 }])
    t.not((await bed.volumes())[0]!.agentId, volume!.agentId)
  })
}

t.test('a copy on a cloned machine is never used, also when the original is lost', async t => {
  const bed = await Databases.start(t)
  await bed.deploy(database('db'))
  const [volume] = await bed.volumes()
  const host = bed.hostOf(volume!)
  const clone = bed.cluster.agents.find(other => other !== host)!
  bed.cluster.crashMachine(clone)
  clone.checkpoints = new MemoryCheckpoints()
  for (const [path, text] of host.checkpoints.files)
    if (path.endsWith('resources.info')) clone.checkpoints.files.set(path, text)
  clone.volumes = host.volumes
  bed.cluster.restartAgent(clone)
  await bed.advance(10_000)
  await bed.change('POST', '/v2/apps/shop/db/restart')
  t.strictSame([host.processes.alive, clone.processes.alive], [1, 0])
  await bed.advance(300_000)
  bed.cluster.crashMachine(host)
  await bed.advance(300_000)
  t.strictSame(bed.mounted, [])
})

t.test('a service starts empty only when the volume of a lost machine is destroyed', async t => {
  const bed = await Databases.start(t)
  await bed.deploy(database('db'))
  const [volume] = await bed.volumes()
  const host = bed.hostOf(volume!)
  bed.cluster.crashMachine(host)
  await bed.advance(200_000)
  await bed.change('DELETE', `${pathOf(volume!)}?force=true`)
  t.strictSame(
    bed.mounted,
    (await bed.volumes()).map(({ id }) => id),
  )
  t.match(bed.mounted, { length: 1 })
  bed.cluster.restartAgent(host)
  await bed.advance(20_000)
  t.match((await bed.volumes())[1], { id: volume!.id, replica: null }, 'it is listed if it returns')
})

t.test('a global app is upgraded although one of its agents is gone', async t => {
  const bed = await Databases.start(t, { agents: 3 })
  const labels = { MARATHON_ON_EVERY_AGENT: 'true' }
  await bed.deploy(database('db', { labels }))
  const [volume] = await bed.volumes()
  bed.cluster.crashMachine(bed.hostOf(volume!))
  gone(bed, volume!.agentId)
  await bed.advance(10_000)
  await bed.deploy(database('db', { labels, cmd: 'next' }))
  await bed.advance(30_000)
  t.strictSame(
    bed.processes.map(({ spec }) => spec.argv.at(-1)),
    ['next', 'next'],
  )
})
