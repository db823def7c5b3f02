// Validation of operations on reservations and volumes. A bug here can lose data.

import t from 'tap'
import {
  type OperationContext,
  validateOperation,
} from '../../../src/master/validation/operation.ts'
import type { OfferOperation } from '../../../src/messages/operation.ts'
import type { Resource } from '../../../src/messages/resource.ts'
import { parseResources } from '../../../src/resources/parse.ts'
import { Resources } from '../../../src/resources/resources.ts'

const DYNAMIC = { type: 'DYNAMIC' as const, role: 'db' }
const db = { user: 'u', name: 'f', roles: ['db'], capabilities: [{ type: 'MULTI_ROLE' as const }] }

const plain = (text: string, more: object = {}): Resource => ({
  ...[...parseResources(text).list()][0]!,
  ...more,
})
const reserved = (text: string, more: object = {}): Resource =>
  plain(text, { reservations: [DYNAMIC], ...more })
const volume = (id: string, more: object = {}, disk: object = {}): Resource =>
  reserved('disk:100', {
    disk: { persistence: { id }, volume: { mode: 'RW', container_path: 'data' }, ...disk },
    ...more,
  })

const why = (operation: object, more: Partial<OperationContext> = {}): string | undefined =>
  validateOperation(operation as OfferOperation, {
    total: Resources.empty,
    used: [],
    framework: db,
    ...more,
  })
const reserve = (resources: Resource[], more?: Partial<OperationContext>, source?: Resource[]) =>
  why({ type: 'RESERVE', reserve: { resources, source } }, more)
const create = (volumes: Resource[], more?: Partial<OperationContext>) =>
  why({ type: 'CREATE', create: { volumes } }, more)
const destroy = (volumes: Resource[], more?: Partial<OperationContext>) =>
  why({ type: 'DESTROY', destroy: { volumes } }, more)
const unreserve = (resources: Resource[]) => why({ type: 'UNRESERVE', unreserve: { resources } })

const OPERATOR = { framework: undefined }

t.test('RESERVE validates the resources and the role', async t => {
  const good = reserved('cpus:1')
  t.equal(reserve([good, reserved('mem:10')]), undefined)
  t.equal(reserve([]), 'Invalid resources: the operation has no resources')
  t.match(reserve([good, plain('mem:10')]), /mem:10 is not dynamically reserved$/)
  const foreign = reserved('mem:10', { reservations: [{ ...DYNAMIC, role: 'web' }] })
  t.match(reserve([good, foreign]), /allocated to role 'web', but the framework only has roles/)
  t.match(
    reserve([{ ...good, allocation_info: { role: 'web' } }]),
    /with role 'db', but the resource was allocated to role 'web'$/,
  )
  t.equal(reserve([{ ...good, allocation_info: { role: 'db' } }]), undefined)
  t.equal(reserve([foreign], OPERATOR), undefined, 'an operator reserves for every role')
  t.match(
    reserve([good, { ...good, allocation_info: { role: 'db' } }], OPERATOR),
    /attempted with an allocated resource/,
  )
  t.match(reserve([{ ...good, revocable: {} }]), /^Invalid resources: .*revocable/)
})

t.test('RESERVE must name the principal, if there is one', async t => {
  const framework = { ...db, principal: 'p' }
  const by = (principal?: string) =>
    reserved('cpus:1', { reservations: [{ ...DYNAMIC, ...(principal && { principal }) }] })
  t.equal(reserve([by('p')], { framework }), undefined)
  t.match(reserve([by('p'), by()], { framework }), /with no principal set$/)
  t.match(reserve([by('p'), by('q')], { framework }), /does not match .* with principal 'q'$/)
  t.equal(reserve([by('q')]), undefined)
})

t.test('a reservation update must keep the same resources and amounts', async t => {
  const moved = (text: string) => reserved(text, { reservations: [{ ...DYNAMIC, role: 'web' }] })
  const move = (to: Resource[], from: Resource[]) => reserve(to, OPERATOR, from)
  t.equal(move([moved('cpus:2')], [reserved('cpus:2')]), undefined)
  t.match(move([moved('cpus:3')], [reserved('cpus:2')]), /identical resource quantities: /)
  t.match(move([moved('mem:2')], [reserved('cpus:2')]), /identical resource quantities: /)
  t.match(
    move([moved('cpus:2'), moved('mem:1')], [reserved('cpus:2'), moved('mem:1')]),
    /^Invalid source: Mixed reservations are not supported/,
  )
  t.match(
    move([moved('cpus:2'), reserved('mem:1')], [reserved('cpus:2'), reserved('mem:1')]),
    /^Invalid resources: Mixed reservations are not supported/,
  )
})

t.test('UNRESERVE requires a dynamic reservation without volumes', async t => {
  t.equal(unreserve([reserved('cpus:1')]), undefined)
  t.match(unreserve([reserved('cpus:1'), volume('v')]), /destroy the persistent volume first/)
  const fixed = plain('mem:1', { reservations: [{ type: 'STATIC', role: 'db' }] })
  t.match(unreserve([reserved('cpus:1'), fixed]), /is not dynamically reserved$/)
})

t.test('CREATE validates its volumes', async t => {
  const total = Resources.of([volume('old')])
  t.equal(create([volume('a'), volume('b')], { total }), undefined)
  t.equal(create([volume('a'), volume('a')], { total }), "Persistence ID 'a' is not unique")
  t.equal(create([volume('old')], { total }), "Persistence ID 'old' is not unique")
  const web = { reservations: [{ ...DYNAMIC, role: 'web' }] }
  t.equal(create([volume('old', web)], { total }), undefined, 'each role has its own names')
  t.match(create([volume('a'), reserved('disk:1')]), /does not have DiskInfo$/)
  t.match(
    create([volume('a', {}, { volume: { mode: 'RO', container_path: 'x' } })]),
    /^Not a pers.*Read-only/,
  )
  t.match(create([volume('a', {}, { volume: undefined })]), /Expecting 'volume' to be set/)
  t.match(
    create([volume('a', {}, { volume: { mode: 'RW', container_path: 'x', host_path: '/y' } })]),
    /Expecting 'host_path' to be unset/,
  )
  t.match(create([volume('a/b')]), /Invalid persistence ID .*'a\/b' contains invalid characters$/)
  t.match(create([volume('a', { shared: {} })]), /no SHARED_RESOURCES capability$/)
  const sharing = {
    ...db,
    capabilities: [...db.capabilities, { type: 'SHARED_RESOURCES' as const }],
  }
  t.equal(create([volume('a', { shared: {} })], { framework: sharing }), undefined)
  t.equal(create([volume('a', { shared: {} })], OPERATOR), undefined)
})

t.test('CREATE must name the principal, if there is one', async t => {
  const framework = { ...db, principal: 'p' }
  const by = (id: string, principal?: string) => volume(id, {}, { persistence: { id, principal } })
  t.equal(create([by('a', 'p')], { framework }), undefined)
  t.match(create([by('a', 'p'), by('b')], { framework }), /no principal set in 'disk.persistence'$/)
  t.match(create([by('a', 'p'), by('b', 'q')], { framework }), /principal 'q' set in/)
  t.equal(create([by('a', 'q')]), undefined)
})

t.test('DESTROY rejects missing volumes and volumes in use', async t => {
  const total = Resources.of([volume('a'), volume('b')])
  t.equal(destroy([volume('a'), volume('b')], { total }), undefined)
  t.equal(destroy([volume('a'), volume('c')], { total }), 'Persistent volumes not found')
  const used = [parseResources('cpus:1'), Resources.of([volume('b')])]
  t.equal(destroy([volume('a'), volume('b')], { total, used }), 'Persistent volumes in use')
  t.equal(destroy([volume('a')], { total, used }), undefined)
  t.match(destroy([reserved('disk:100')], { total }), /does not have DiskInfo$/)
})

t.test('GROW_VOLUME validates the volume and the addition', async t => {
  const grow = (of: Resource, addition: Resource) =>
    why({ type: 'GROW_VOLUME', grow_volume: { volume: of, addition } })
  const more = reserved('disk:50')
  const on = (type: string) => ({ source: { type, [type.toLowerCase()]: { root: '/x' } } })
  t.equal(grow(volume('a'), more), undefined)
  t.match(grow(volume('a'), { ...more, scalar: { value: 0 } }), /must be greater than zero$/)
  t.match(grow(volume('a', { provider_id: { value: 'x' } }), more), /resource provider/)
  t.match(grow(reserved('disk:100'), more), /'GrowVolume.volume' field: .* DiskInfo$/)
  t.match(grow(volume('a', { shared: {} }), more), /shared persistent volume is not supported$/)
  t.match(grow(volume('a'), plain('disk:50')), /^Incompatible/, 'it is not reserved')
  t.match(grow(volume('a'), reserved('mem:50')), /^Incompatible/)
  const mount = on('MOUNT')
  t.match(grow(volume('a', {}, mount), { ...more, disk: mount as never }), /^Incompatible/)
  const path = on('PATH')
  t.equal(grow(volume('a', {}, path), { ...more, disk: path as never }), undefined)
  t.match(grow(volume('a', {}, path), more), /^Incompatible/, 'another disk')
})

t.test('SHRINK_VOLUME validates the volume and the amount', async t => {
  const shrink = (of: Resource, value: number) =>
    why({ type: 'SHRINK_VOLUME', shrink_volume: { volume: of, subtract: { value } } })
  t.equal(shrink(volume('a'), 99), undefined)
  t.match(shrink(volume('a'), 100), /must be smaller than the size/, 'something has to be left')
  t.match(shrink(volume('a'), 0), /must be greater than zero$/)
  t.match(shrink(volume('a', { provider_id: { value: 'x' } }), 1), /resource provider/)
  t.match(shrink(volume('a', {}, { source: { type: 'MOUNT', mount: {} } }), 1), /MOUNT disk/)
  t.match(shrink(reserved('disk:100'), 1), /'ShrinkVolume.volume' field: .* DiskInfo$/)
  t.match(shrink(volume('a', { shared: {} }), 1), /shared persistent volume is not supported$/)
})
