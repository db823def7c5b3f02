// Operations for tasks that keep their data.

import t from 'tap'
import {
  giveBack,
  launchOnNewVolume,
  launchOnVolume,
  volumeIn,
} from '../../src/framework/volumes.ts'
import type { Offer } from '../../src/messages/offer.ts'
import type { OfferOperation } from '../../src/messages/operation.ts'
import type { Resource } from '../../src/messages/resource.ts'
import type { TaskInfo } from '../../src/messages/task.ts'
import { applied } from '../../src/resources/conversions.ts'
import { Resources } from '../../src/resources/resources.ts'

const scalar = (name: string, value: number, more: Partial<Resource> = {}): Resource => ({
  name,
  type: 'SCALAR',
  scalar: { value },
  ...more,
})
const reservations: Resource['reservations'] = [{ type: 'DYNAMIC', role: 'db' }]
const offer = (role: string, ...resources: readonly Resource[]): Offer => ({
  id: { value: 'O1' },
  framework_id: { value: 'F' },
  agent_id: { value: 'S1' },
  hostname: 'host',
  allocation_info: { role },
  resources: [...resources],
})
const plain = [scalar('cpus', 4), scalar('mem', 1024), scalar('disk', 1000)]
const request = { name: 'x', task_id: { value: 'x.1' }, needs: { cpus: 1, mem: 100 } }
const data = { id: 'data', path: 'data', size: 600 }

/** What an offer comes to when its operations are done, and the tasks that were launched on the way. */
function after(from: Offer, operations: readonly OfferOperation[] = []) {
  let resources = Resources.of(from.resources)
  const tasks: TaskInfo[] = []
  for (const operation of operations) {
    if (operation.type === 'LAUNCH') tasks.push(...(operation.launch.task_infos ?? []))
    else {
      const next = applied(resources, operation)
      if ('error' in next) throw new Error(next.error)
      resources = next
    }
  }
  const used = Resources.sum(tasks.map(task => Resources.of(task.resources)))
  if (!resources.contains(used)) throw new Error('the tasks use what is not there')
  return { tasks, resources, free: resources.subtract(used) }
}

t.test('a task gets a volume, and finds it again in a later offer', async t => {
  const first = offer('db', ...plain)
  const { tasks, resources, free } = after(first, launchOnNewVolume(first, request, data))
  t.equal(resources.reserved('db').get('cpus'), 1)
  t.equal(resources.reserved('db').get('disk'), 600)
  t.equal(free.get('disk'), 400)
  t.match(tasks, [{ agent_id: { value: 'S1' }, task_id: { value: 'x.1' } }])

  const later = offer('db', ...resources.list())
  t.match(volumeIn(later, 'data'), { disk: { volume: { container_path: 'data', mode: 'RW' } } })
  const again = after(later, launchOnVolume(later, request, 'data'))
  t.ok(again.free.reserved().isEmpty, 'the task uses what was reserved for it')
  t.equal(launchOnVolume(later, request, 'other'), undefined)
  t.equal(launchOnVolume(later, { ...request, needs: { cpus: 9 } }, 'data'), undefined)
})

t.test('what operators have reserved already is used, and each volume is of one kind', async t => {
  const some = offer('db', ...plain, scalar('disk', 600, { reservations }))
  const operations = launchOnNewVolume(some, request, data)
  t.equal(after(some, operations).resources.unreserved().get('disk'), 1000)
  const little = offer('db', ...plain, scalar('disk', 300, { reservations }))
  t.equal(after(little, launchOnNewVolume(little, request, data)).free.get('disk'), 700)
})

t.test('a volume needs a role of its own, and room', async t => {
  t.equal(launchOnNewVolume(offer('*', ...plain), request, data), undefined)
  t.equal(launchOnNewVolume(offer('db', ...plain), request, { ...data, size: 1001 }), undefined)
  const wide = { ...request, needs: { cpus: 1, mem: 100, disk: 401 } }
  t.equal(launchOnNewVolume(offer('db', ...plain), wide, data), undefined)
})

t.test('reservations and volumes carry the principal', async t => {
  const made = launchOnNewVolume(offer('db', ...plain), request, { ...data, principal: 'ops' })
  t.match(made, [
    { reserve: { resources: [{ reservations: [{ principal: 'ops' }] }] } },
    { create: { volumes: [{ disk: { persistence: { id: 'data', principal: 'ops' } } }] } },
  ])
})

t.test('releases all own resources, and none of others', async t => {
  const first = offer('db', ...plain)
  const { resources } = after(first, launchOnNewVolume(first, request, data))
  const parent = scalar('cpus', 2, { reservations: [{ type: 'DYNAMIC', role: 'parent' }] })
  const fixed = scalar('cpus', 3, { reservations: [{ type: 'STATIC', role: 'db' }] })
  const later = offer('db', ...resources.list(), parent, fixed)
  const left = after(later, giveBack(later)).resources
  t.same(left.reserved().list(), Resources.of([parent, fixed]).list())
  t.equal(left.unreserved().get('disk'), 1000)
  t.same(giveBack(offer('db', ...plain)), [])
})

t.test('each operation names exactly what it changes', async t => {
  const by = { principal: 'ops' }
  const reservation = { type: 'DYNAMIC', role: 'db', ...by } as const
  const own = { reservations: [reservation] }
  const first = offer('db', ...plain)
  const volume = scalar('disk', 600, {
    ...own,
    disk: {
      persistence: { id: 'data', ...by },
      volume: { container_path: 'data', mode: 'RW' },
    },
  })
  const needs = [scalar('cpus', 1, own), scalar('mem', 100, own)]
  const { needs: _, ...task } = request
  t.strictSame(launchOnNewVolume(first, request, { ...data, ...by }), [
    { type: 'RESERVE', reserve: { resources: [scalar('disk', 600, own), ...needs] } },
    { type: 'CREATE', create: { volumes: [volume] } },
    {
      type: 'LAUNCH',
      launch: {
        task_infos: [{ ...task, agent_id: { value: 'S1' }, resources: [...needs, volume] }],
      },
    },
  ])
  const later = offer('db', ...needs, volume)
  t.strictSame(launchOnVolume(later, request, 'data'), [
    {
      type: 'LAUNCH',
      launch: {
        task_infos: [{ ...task, agent_id: { value: 'S1' }, resources: [...needs, volume] }],
      },
    },
  ])
  t.strictSame(giveBack(later), [
    { type: 'DESTROY', destroy: { volumes: [volume] } },
    { type: 'UNRESERVE', unreserve: { resources: [...needs, scalar('disk', 600, own)] } },
  ])
  t.strictSame(giveBack(offer('db', ...needs)), [
    { type: 'UNRESERVE', unreserve: { resources: needs } },
  ])
  const { allocation_info: __, ...unallocated } = later
  t.strictSame(giveBack(unallocated), [], 'without a role nothing is its own')
  t.equal(launchOnNewVolume(unallocated, request, data), undefined)
  t.equal(volumeIn({ ...later, resources: undefined }, 'data'), undefined)
})
