// Instances that own data, before master and agent see them.

import t from 'tap'
import type { OfferOperation } from '../../../src/messages/operation.ts'
import { applied } from '../../../src/resources/conversions.ts'
import { Resources } from '../../../src/resources/resources.ts'
import { release } from '../../../src/services/placement/reservation.ts'
import type { App, PersistentVolume } from '../../../src/services/model/app.ts'
import { appWith, docker, offerOf, placed, Round, spaceOf, taskOf } from './given.ts'

const volume = (
  containerPath: string,
  more: Partial<PersistentVolume['persistent']> = {},
): PersistentVolume => ({
  containerPath,
  mode: 'RW',
  persistent: { type: 'root', size: 100, constraints: [], ...more },
})

const database = (...volumes: readonly PersistentVolume[]): App =>
  appWith({
    id: '/shop/db',
    role: 'shop',
    container: docker({ type: 'MESOS', volumes }),
    portDefinitions: [{ port: 10_001, protocol: 'tcp', labels: {} }],
  })

const role = 'shop'

/** The agent's next offer, when these operations are done and their tasks have ended. */
function later(
  host: string,
  operations: readonly OfferOperation[],
  before = offerOf(host, { role }),
) {
  const resources = operations
    .filter(({ type }) => type !== 'LAUNCH')
    .reduce((all, operation) => {
      const next = applied(all, operation)
      if ('error' in next) throw new Error(next.error)
      return next
    }, Resources.of(before.resources).unallocate())
  return offerOf(host, { role, more: { resources: resources.allocate(role).list() } })
}

t.test('an instance comes back to its volumes, its resources and its ports', async t => {
  const app = database(volume('data'), volume('log'))
  const space = spaceOf('h1', { role })
  const first = placed(new Round([], [], { principal: 'me' }).place(app, space))
  t.equal(space.resources.get('disk'), 9800)
  const { instance } = first
  const uuid = instance.id.slice(-36)
  t.same(instance.localVolumes, [
    { containerPath: 'data', uuid, persistenceId: `shop_db#data#${uuid}` },
    { containerPath: 'log', uuid, persistenceId: `shop_db#log#${uuid}` },
  ])
  t.same(
    first.operations.map(({ type }) => type),
    ['RESERVE', 'CREATE', 'LAUNCH'],
  )
  const offer = later('h1', first.operations)

  const greedy = appWith({ role, cpus: 3.5 })
  t.match(new Round().place(greedy, spaceOf('h1', { more: offer })), {
    message: 'needs 3.5 cpus, this offer has 3',
  })

  const rest = { ...instance, state: 'TASK_KILLED' as const, goal: 'rest' as const }
  const round = new Round([rest])
  const resumed = (host: string, more = {}) =>
    round.place(app, spaceOf(host, { role, more }), { resumed: rest })
  t.match(resumed('h2'), {
    reason: 'NoCorrespondingReservationFound',
    message: 'needs its volumes, which are on h1 and not in this offer',
  })
  const again = resumed('h1', offer)
  t.match(placed(again).instance, {
    id: instance.id,
    taskId: `${instance.id}._app.2`,
    ports: instance.ports,
    localVolumes: instance.localVolumes,
  })
  const used = Resources.of(taskOf(again).resources)
  t.ok(Resources.of(offer.resources).contains(used))
  t.ok(used.unreserved().isEmpty, 'it needs nothing that others could have taken')
  t.equal(used.get('disk'), 200)
  t.equal(round.spread.size, 1)
})

t.test('what instances have kept is given back when they are gone', async t => {
  const app = database(volume('data'))
  const [space, round] = [spaceOf('h1', { role }), new Round()]
  const [stays, goes] = [placed(round.place(app, space)), placed(round.place(app, space))]
  const offer = later('h1', [...stays.operations, ...goes.operations])
  const next = spaceOf('h1', { more: offer })
  const isKept = (id: string): boolean => id === stays.instance.id
  const { resources = [] } = later('h1', release(next, isKept), offer)
  const alone = later('h1', stays.operations)
  t.ok(Resources.of(resources).equals(Resources.of(alone.resources)))
  t.equal(next.resources.get('cpus'), 3, 'the rest of the offer can be used at once')

  const others = spaceOf('h1', { more: { ...offer, framework_id: { value: 'other' } } })
  t.same(
    release(others, () => false),
    [],
  )
  t.equal(others.resources.get('cpus'), 4)
  t.same(
    release(spaceOf('h1', { role }), () => false),
    [],
  )
})

t.test('volumes on disks of their own', async t => {
  const disk = (type: 'PATH' | 'MOUNT', root: string, value: number) => ({
    name: 'disk',
    type: 'SCALAR' as const,
    scalar: { value },
    allocation_info: { role },
    disk: { source: { type, [type.toLowerCase()]: { root } } },
  })
  const { resources: plain = [] } = offerOf('h1', { role })
  const disks = [
    disk('PATH', '/slow', 500),
    disk('MOUNT', '/ssd1', 800),
    disk('MOUNT', '/ssd2', 300),
  ]
  const place = (more: Partial<PersistentVolume['persistent']>) => {
    const space = spaceOf('h1', { role, more: { resources: [...disks, ...plain] } })
    const result = new Round().place(database(volume('data', more)), space)
    if ('reason' in result) return result.message
    const used = taskOf(result).resources!.find(resource => resource.disk?.persistence)!
    const { path, mount } = used.disk?.source ?? {}
    return [path?.root ?? mount?.root, used.scalar?.value]
  }
  t.same(place({}), [undefined, 100])
  t.same(place({ type: 'path' }), ['/slow', 100])
  t.same(place({ type: 'mount' }), ['/ssd2', 300])
  t.same(place({ type: 'mount', constraints: [['path', 'LIKE', '/ssd1']] }), ['/ssd1', 800])
  const small = { type: 'mount', size: 400, maxSize: 700 } as const
  const missing =
    "needs 400 MB for the volume 'data' on a disk of type 'mount', which this offer does not have"
  t.equal(place(small), missing)
  t.equal(
    place({ size: 20_000 }),
    "needs 20000 MB for the volume 'data', which this offer does not have",
  )
  t.match(place({ type: 'path', profileName: 'fast' }), /'path'/)
})
