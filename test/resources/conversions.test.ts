import t from 'tap'
import type { OfferOperation } from '../../src/messages/operation.ts'
import type { ReservationInfo, Resource } from '../../src/messages/resource.ts'
import { overlay } from '../../src/agent/state/stored-resources.ts'
import {
  applied,
  convert,
  mapResources,
  resourcesIn,
  toBeStored,
} from '../../src/resources/conversions.ts'
import { describe } from '../../src/resources/format.ts'
import { parseResources } from '../../src/resources/parse.ts'
import { Resources } from '../../src/resources/resources.ts'
import fc from '../properties.ts'

const MACHINE = Resources.of([
  ...parseResources('cpus:4;mem(eng):2048;mem:1024;disk:1000;ports:[1-9]').list(),
  {
    name: 'disk',
    type: 'SCALAR',
    scalar: { value: 500 },
    disk: { source: { type: 'MOUNT', mount: { root: '/m' } } },
  },
  {
    name: 'disk',
    type: 'SCALAR',
    scalar: { value: 700 },
    disk: { source: { type: 'PATH', path: { root: '/p' } } },
  },
])

function after(total: Resources, operation: OfferOperation): Resources {
  const next = applied(total, operation)
  if ('error' in next) throw new Error(next.error)
  return next
}

/** Some resource of the total, whole or a part of it. */
function chosen(total: Resources, pick: number, part: number): Resource {
  const list = total.list()
  const resource = list[pick % list.length]!
  const isWhole = resource.disk?.persistence || resource.disk?.source?.type === 'MOUNT'
  if (!resource.scalar || isWhole) return resource
  return { ...resource, scalar: { value: Math.max(1, Math.floor(resource.scalar.value * part)) } }
}

const deeper = (stack: readonly ReservationInfo[]): ReservationInfo[] => {
  const role = stack.at(-1)?.role
  return [...stack, { type: 'DYNAMIC', role: role === undefined ? 'eng' : `${role}/x` }]
}

let volumes = 0

/** An operation that fits, and the one that takes it back. */
function operationOn(resource: Resource, grows: boolean): [OfferOperation, OfferOperation] {
  const { disk, name, reservations = [] } = resource
  if (disk?.persistence) {
    const subtract = { value: resource.scalar!.value / 2 }
    const { persistence: _p, volume: _v, ...source } = disk
    const { disk: _d, ...rest } = resource
    const freed = {
      ...rest,
      ...(source.source && { disk: source }),
      scalar: subtract,
    }
    const half = { ...resource, scalar: subtract }
    return [
      { type: 'SHRINK_VOLUME', shrink_volume: { volume: resource, subtract } },
      { type: 'GROW_VOLUME', grow_volume: { volume: half, addition: freed } },
    ]
  }
  if (name === 'disk' && reservations.length > 0 && grows) {
    const volume: Resource = {
      ...resource,
      disk: {
        ...disk,
        persistence: { id: `v${volumes++}` },
        volume: { mode: 'RW', container_path: 'data' },
      },
    }
    return [
      { type: 'CREATE', create: { volumes: [volume] } },
      { type: 'DESTROY', destroy: { volumes: [volume] } },
    ]
  }
  const resources = [{ ...resource, reservations: deeper(reservations) }]
  return [
    { type: 'RESERVE', reserve: { resources } },
    { type: 'UNRESERVE', unreserve: { resources } },
  ]
}

t.test('reserving and creating volumes neither loses nor duplicates resources', async t => {
  const step = fc.tuple(fc.nat(50), fc.double({ min: 0.1, max: 1, noNaN: true }), fc.boolean())
  fc.assert(
    fc.property(fc.array(step, { maxLength: 12 }), steps => {
      let total = MACHINE
      const back: OfferOperation[] = []
      for (const [pick, part, grows] of steps) {
        const resource = chosen(total, pick, part)
        if (resource.disk?.source?.type === 'MOUNT' && resource.disk.persistence) continue
        const [operation, undo] = operationOn(resource, grows)
        total = after(total, operation)
        back.unshift(undo)
        t.strictSame(new Map(total.scalars()), new Map(MACHINE.scalars()))
        const { total: rebuilt } = overlay(MACHINE, toBeStored(total))
        if (!rebuilt.equals(total)) throw new Error(`${describe(rebuilt)} is ${describe(total)}`)
      }
      for (const undo of back) total = after(total, undo)
      if (!total.equals(MACHINE)) throw new Error(`${describe(total)} is left`)
    }),
    { numRuns: 300 },
  )
})

t.test('missing resources cannot be converted', async t => {
  const reserved = parseResources('cpus:5').list()
  const resources = reserved.map(it => ({
    ...it,
    reservations: [{ type: 'DYNAMIC' as const, role: 'a' }],
  }))
  t.strictSame(applied(parseResources('cpus:4'), { type: 'RESERVE', reserve: { resources } }), {
    error: 'cpus:4 does not contain cpus:5',
  })
  t.match(convert({ type: 'LAUNCH', launch: {} }), { error: /^LAUNCH does not change/ })
})

t.test('a reservation moves to another role in one step', async t => {
  const of = (role: string): Resource => ({
    ...parseResources('cpus:2').list()[0]!,
    reservations: [{ type: 'DYNAMIC', role }],
  })
  const moved = after(Resources.of([of('a')]), {
    type: 'RESERVE',
    reserve: { source: [of('a')], resources: [of('b')] },
  })
  t.equal(describe(moved), 'cpus(reservations: [(DYNAMIC,b)]):2')
})

t.test('a shared volume is destroyed with its last copy', async t => {
  const volume: Resource = {
    name: 'disk',
    type: 'SCALAR',
    scalar: { value: 10 },
    reservations: [{ type: 'STATIC', role: 'a' }],
    disk: { persistence: { id: 'v' }, volume: { mode: 'RW', container_path: 'd' } },
    shared: {},
  }
  const destroy: OfferOperation = { type: 'DESTROY', destroy: { volumes: [volume] } }
  t.match(applied(Resources.of([volume, volume]), destroy), {
    error: /cannot be removed due to additional shared copies$/,
  })
  t.equal(describe(after(Resources.of([volume]), destroy)), 'disk(reservations: [(STATIC,a)]):10')
})

const scalar = (value: number) => ({ value })
const disk = (value: number, ...roles: readonly string[]): Resource => ({
  name: 'disk',
  type: 'SCALAR',
  scalar: scalar(value),
  ...(roles.length > 0 && { reservations: roles.map(role => ({ type: 'DYNAMIC', role })) }),
})
const volumeOf = (value: number, more: Partial<Resource> = {}): Resource => ({
  ...disk(value, 'a'),
  disk: { persistence: { id: 'v' }, volume: { mode: 'RW', container_path: 'd' } },
  ...more,
})

/** Each operation with what it names, and what it takes and gives. */
const OPERATIONS: readonly (readonly [OfferOperation, Resource[], string, string])[] = [
  [
    { type: 'RESERVE', reserve: { resources: [disk(1, 'a'), disk(2, 'a', 'a/b')] } },
    [disk(1, 'a'), disk(2, 'a', 'a/b')],
    'disk:1; disk(reservations: [(DYNAMIC,a)]):2',
    'disk(reservations: [(DYNAMIC,a)]):1; disk(reservations: [(DYNAMIC,a),(DYNAMIC,a/b)]):2',
  ],
  [
    { type: 'RESERVE', reserve: { source: [disk(1, 'b')], resources: [disk(1, 'a')] } },
    [disk(1, 'b'), disk(1, 'a')],
    'disk(reservations: [(DYNAMIC,b)]):1',
    'disk(reservations: [(DYNAMIC,a)]):1',
  ],
  [
    { type: 'UNRESERVE', unreserve: { resources: [disk(1, 'a', 'a/b')] } },
    [disk(1, 'a', 'a/b')],
    'disk(reservations: [(DYNAMIC,a),(DYNAMIC,a/b)]):1',
    'disk(reservations: [(DYNAMIC,a)]):1',
  ],
  [
    { type: 'CREATE', create: { volumes: [volumeOf(5, { shared: {} })] } },
    [volumeOf(5, { shared: {} })],
    'disk(reservations: [(DYNAMIC,a)]):5',
    'disk(reservations: [(DYNAMIC,a)])[v:d]<SHARED>:5',
  ],
  [
    { type: 'DESTROY', destroy: { volumes: [volumeOf(5)] } },
    [volumeOf(5)],
    'disk(reservations: [(DYNAMIC,a)])[v:d]:5',
    'disk(reservations: [(DYNAMIC,a)]):5',
  ],
  [
    { type: 'GROW_VOLUME', grow_volume: { volume: volumeOf(5), addition: disk(2, 'a') } },
    [volumeOf(5), disk(2, 'a')],
    'disk(reservations: [(DYNAMIC,a)])[v:d]:5; disk(reservations: [(DYNAMIC,a)]):2',
    'disk(reservations: [(DYNAMIC,a)])[v:d]:7',
  ],
  [
    { type: 'SHRINK_VOLUME', shrink_volume: { volume: volumeOf(5), subtract: scalar(2) } },
    [volumeOf(5)],
    'disk(reservations: [(DYNAMIC,a)])[v:d]:5',
    'disk(reservations: [(DYNAMIC,a)])[v:d]:3; disk(reservations: [(DYNAMIC,a)]):2',
  ],
]

t.test('each operation consumes and produces the right resources', t => {
  for (const [operation, named, from, to] of OPERATIONS) {
    const conversion = convert(operation)
    if ('error' in conversion) throw new Error(conversion.error)
    t.strictSame([describe(conversion.from), describe(conversion.to)], [from, to], operation.type)
    t.strictSame(resourcesIn(operation), named)
    const allocated = (it: Resource): Resource => ({ ...it, allocation_info: { role: 'x' } })
    const changed = mapResources(operation, allocated)
    t.strictSame(resourcesIn(changed), named.map(allocated))
    t.strictSame(convert(changed), conversion, 'an allocation does not matter')
    t.strictSame(
      mapResources(operation, it => it),
      operation,
    )
  }
  const launch = { type: 'LAUNCH', launch: {} } as const
  const mapped = mapResources(launch, it => {
    t.fail('it has none')
    return it
  })
  t.equal(mapped, launch)
  for (const type of ['RESERVE', 'UNRESERVE', 'CREATE', 'DESTROY'] as const) {
    const empty = { type, [type.toLowerCase()]: {} } as unknown as OfferOperation
    t.strictSame(convert(empty), { from: Resources.empty, to: Resources.empty })
    t.strictSame(resourcesIn(empty), [])
  }
  t.end()
})

t.test('an agent stores dynamic reservations and volumes', t => {
  const flags = parseResources('cpus:1;disk(b):5')
  const onStatic = volumeOf(3, { reservations: [{ type: 'STATIC', role: 'b' }] })
  const made = Resources.of([disk(1, 'a'), onStatic])
  t.ok(toBeStored(flags.add(made)).equals(made))
  t.ok(toBeStored(flags).isEmpty)
  t.end()
})
