// Volumes of a store without volume records. The fixture has the records that commit 9aa2847f
// wrote, and the reservations of its agent: /shop/db runs, /scaled was scaled from 2 instances to
// 1, and /stopped from 2 to 0.

import { readFileSync } from 'node:fs'
import t, { type Test } from 'tap'
import type { Resource } from '../../../src/messages/resource.ts'
import type { Instance } from '../../../src/services/model/instance.ts'
import { Databases, database, pathOf } from './databases.ts'

const { tables, reserved } = JSON.parse(
  readFileSync('test/services/volumes/store-9aa2847f.json', 'utf8'),
) as { tables: Record<string, Record<string, unknown>>; reserved: Resource[] }

const idsOf = (app: string, wanted: string): string[] =>
  (Object.values(tables['instances']!) as Instance[])
    .filter(({ appId, goal }) => appId === app && goal === wanted)
    .flatMap(({ localVolumes }) => localVolumes.map(({ persistenceId }) => persistenceId))

async function upgraded(t: Test): Promise<Databases> {
  const bed = await Databases.start(t, { agents: 1 })
  bed.kill()
  const agent_id = { value: (await bed.cluster.state()).slaves[0]!.id }
  const resources = reserved.map(({ disk: _disk, ...resource }) => resource)
  const volumes = reserved.filter(({ disk }) => disk)
  for (const call of [
    { type: 'RESERVE_RESOURCES', reserve_resources: { agent_id, resources } },
    { type: 'CREATE_VOLUMES', create_volumes: { agent_id, volumes } },
  ]) {
    void bed.cluster.request('/api/v1', call)
    await bed.advance(1_000)
  }
  for (const [name, records] of Object.entries(tables))
    bed.tables.set(name, new Map(Object.entries(records)))
  bed.start()
  await bed.advance(40_000)
  return bed
}

t.test('running instances keep their volumes, and all others are kept', async t => {
  const bed = await upgraded(t)
  const running = [...idsOf('/shop/db', 'run'), ...idsOf('/scaled', 'run')]
  t.strictSame(bed.mounted.toSorted(), running.toSorted())
  t.strictSame([(await bed.volumes()).length, (await bed.reserved()).disk], [7, 700])
  await bed.change('PUT', '/v2/apps/scaled', { instances: 2 })
  t.strictSame(bed.mounted.toSorted(), [...running, ...idsOf('/scaled', 'rest')].toSorted())
})

t.test('a Compose file takes its volume over, also if it renames the service', async t => {
  const bed = await upgraded(t)
  const [id] = idsOf('/shop/db', 'run')
  const { version } = await bed.app('/shop/db')
  const volumes = [{ containerPath: 'dbdata', persistent: { name: 'dbdata', size: 100 } }]
  await bed.deploy(database('store', { container: { type: 'MESOS', volumes } }))
  t.match(await bed.tasks('/shop/store'), [{ localVolumes: [{ persistenceId: id }] }])
  await bed.change('PUT', '/v2/groups/shop', { version })
  t.match(await bed.tasks('/shop/db'), [{ localVolumes: [{ persistenceId: id }] }])
  t.equal((await bed.volumes()).length, 7)
})

t.test('if only some of the stopped instances are needed, the user says which', async t => {
  const bed = await upgraded(t)
  await bed.change('PUT', '/v2/apps/stopped', { instances: 1 })
  t.match((await bed.app('/stopped')).waitsFor, /unknown which of the volumes .* volume attach/)
  const chosen = (await bed.volumes()).findLast(({ name }) => name === '/stopped:data')!
  await bed.change('PUT', pathOf(chosen), { replica: 0 })
  t.match(await bed.tasks('/stopped'), [{ localVolumes: [{ persistenceId: chosen.id }] }])
})

t.test('if all stopped instances are needed, they start', async t => {
  const bed = await upgraded(t)
  await bed.change('PUT', '/v2/apps/stopped', { instances: 2 })
  t.strictSame([(await bed.running('/stopped')).length, (await bed.volumes()).length], [2, 7])
})

t.test('an unrelated app does not get a migrated volume by its path', async t => {
  const bed = await upgraded(t)
  await bed.change('DELETE', '/v2/apps/scaled?wipe=false')
  await bed.change('POST', '/v2/apps', database('/cache', {}, { name: 'data' }))
  t.equal((await bed.volumes()).length, 8)
})

t.test('the replica that an older leader has left running stays', async t => {
  const bed = await Databases.start(t)
  await bed.deploy(database('db', { instances: 2 }))
  const second = (await bed.volumes()).find(({ replica }) => replica === 1)!
  bed.kill()
  // That leader scales down by age and health, here by stopping replica 0.
  const apps = bed.tables.get('apps')!
  apps.set('/shop/db', { ...(apps.get('/shop/db') as object), instances: 1 })
  for (const instance of bed.tables.get('instances')!.values() as Iterable<Instance>)
    if (instance.localVolumes[0]!.persistenceId !== second.id)
      Object.assign(instance, { goal: 'stop' })
  bed.start()
  await bed.advance(30_000)
  t.strictSame(bed.mounted, [second.id])
})
