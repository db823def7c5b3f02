// Boundary cases of matching offers: agents, ports, disks and rebalancing.

import t from 'tap'
import { SeededRandom } from '../../../src/base/random.ts'
import type { Space } from '../../../src/framework/packing.ts'
import type { Resource } from '../../../src/messages/resource.ts'
import { Resources } from '../../../src/resources/resources.ts'
import { mismatch } from '../../../src/services/model/constraints.ts'
import { rank } from '../../../src/services/reconcile/kill-spread.ts'
import { OfferedAgents } from '../../../src/services/state/offered-agents.ts'
import { choosePorts } from '../../../src/services/placement/ports.ts'
import { misplaced } from '../../../src/services/placement/rebalance.ts'
import { siteOf } from '../../../src/services/model/site.ts'
import { Spread } from '../../../src/services/placement/spread.ts'
import { resourcesIn } from '../../../src/resources/conversions.ts'
import { claimsOf } from '../../../src/services/model/volume.ts'
import { disksFor } from '../../../src/services/placement/volumes.ts'
import type { App, Constraint, PersistentVolume } from '../../../src/services/model/app.ts'
import type { Instance } from '../../../src/services/model/instance.ts'
import { instanceOf, VOLUME } from '../reconcile/samples.ts'
import { appWith, countBy, NOW_MS, offerOf, placed, Round, spaceOf } from './fixtures.ts'

/** The first letter of a host's name is its rack. */
const on = (host: string): Instance =>
  instanceOf({ host, agentId: `S-${host}`, attributes: { rack: host[0]! } })
const agent = (host: string, cpus = 99): Space =>
  spaceOf(host, { resources: `cpus:${cpus + 0.5};mem:99999`, attributes: `rack:${host[0]}` })
const hosts = (instances: readonly Instance[]): string =>
  instances.map(({ host }) => host).join(' ')
const BY_RACK: Constraint = ['rack', 'GROUP_BY']
const BY_HOST: Constraint = ['hostname', 'GROUP_BY']

t.test('instances move from the fullest places for as long as others have room', async t => {
  const unique: Constraint = ['hostname', 'MAX_PER', '1']
  const cases: readonly (readonly [running: string, Space[], moving: string, Partial<App>?])[] = [
    ['a a a a', [agent('b')], 'a a'],
    ['a a a', [agent('b')], 'a'],
    ['a a b', [agent('b')], ''],
    ['a a a a', [], ''],
    ['a a a a', [agent('b', 0)], ''],
    ['a a a a a a', [agent('b', 1)], 'a'],
    ['a a a a a a', [agent('b', 2)], 'a a'],
    ['a a a a a a', [agent('b'), agent('c')], 'a a a a'],
    ['a a a a a b b', [agent('b'), agent('c')], 'a a'],
    ['b b a a a a a a', [agent('c'), agent('b')], 'a a a'],
    ['a a b b', [agent('c')], 'a'],
    ['a a a a', [agent('b')], 'a', { constraints: [unique] }],
    ['a1 a1 a1 a1', [agent('a2')], '', { constraints: [BY_RACK] }],
    ['a1 a1 a1 a1', [spaceOf('rackless')], '', { constraints: [BY_RACK] }],
    ['a1 a2 a3 a4', [agent('b1', 1), agent('b2', 1)], 'a1 a2', { constraints: [BY_RACK] }],
    ['a1 a1 b1 b1', [agent('a2'), agent('b2')], 'a1 b1', { constraints: [BY_RACK, BY_HOST] }],
    ['a a a a', [agent('b')], '', VOLUME],
    ['a a a a', [agent('b')], '', { labels: { MARATHON_ON_EVERY_AGENT: 'true' } }],
  ]
  const placing = { random: new SeededRandom(1), nowMs: NOW_MS, defaults: {} }
  for (const [running, spaces, moving, app] of cases) {
    const free = () => spaces.map(({ resources }) => resources.get('cpus'))
    const before = free()
    t.equal(
      hosts(misplaced(appWith(app), running.split(' ').map(on), spaces, placing)),
      moving,
      running,
    )
    t.strictSame(free(), before)
  }
})

t.test('racks are evened out before hosts when an app gets smaller', async t => {
  const instances = 'b1 b1 a1 a2 a3'.split(' ').map(on)
  for (const constraints of [
    [BY_RACK, BY_HOST],
    [BY_HOST, BY_RACK],
  ])
    t.equal(hosts(rank(appWith({ constraints }), instances)), 'a1 b1 a2 b1 a3')
  t.equal(rank(appWith({ constraints: [['rack', 'CLUSTER']] }), instances), instances)
})

t.test('GROUP_BY counts instances that were there, and racks that turn up late', async t => {
  const fill = (
    running: string,
    known: readonly Space[],
    offered: readonly Space[],
    app: Partial<App>,
  ) => {
    const round = new Round(running.split(' ').filter(Boolean).map(on), known)
    return countBy(
      round.fill(appWith(app), app.instances! - round.spread.size, offered),
      it => it.host,
    )
  }
  const [a, b] = [() => agent('a'), () => agent('b')]
  const racks = (instances: number, least?: string): Partial<App> => ({
    instances,
    constraints: [least ? ['rack', 'GROUP_BY', least] : BY_RACK],
  })
  t.strictSame(fill('a a a a', [a(), b()], [a(), b()], racks(6)), { b: 2 })
  t.strictSame(fill('', [a()], [a(), b()], racks(4)), { a: 2, b: 2 })
  t.strictSame(fill('', [a(), b()], [a()], racks(5)), { a: 3 })
  t.strictSame(fill('', [a()], [a()], racks(6, '3')), { a: 2 })
  t.strictSame(fill('c', [a()], [a()], racks(7, '3')), { a: 3 }, 'a rack that is full is known')
  const both = { instances: 6, constraints: [BY_RACK, BY_HOST] }
  const pair = [agent('a1'), agent('a2')]
  t.strictSame(fill('a1 a1 a1', pair, pair, both), { a2: 3 })
})

t.test('an instance that has ended counts only if it keeps volumes', async t => {
  const localVolumes = [{ containerPath: 'a', uuid: 'u', persistenceId: 'p' }]
  const ended = { ...on('a'), state: 'TASK_FAILED' } as const
  const spread = new Spread([ended, { ...ended, localVolumes }, instanceOf()], [])
  t.strictSame([spread.size, [...spread.counts('rack')]], [2, [['a', 1]]])
})

t.test('IS compares numbers by value, and all else as text', async t => {
  const is = (wanted: string, value: string) => mismatch(['a', 'IS', wanted], value) === undefined
  t.strictSame([is('1e1', '10'), is('a', 'a')], [true, true])
  t.strictSame([is('1', '2'), is(' ', '0'), is('Infinity', '1e999')], [false, false, false])
})

t.test('an agent without a domain has no region, and attributes may lack values', async t => {
  const attributes = (['SCALAR', 'RANGES', 'SET', 'TEXT'] as const).map(type => ({
    name: type,
    type,
  }))
  t.strictSame(siteOf(spaceOf('h', { more: { attributes } })), {
    agentId: 'S-h',
    host: 'h',
    attributes: { SCALAR: '0', RANGES: '[]', SET: '{}', TEXT: '' },
  })
})

t.test('an agent is remembered for half a minute more than its offer is declined', async t => {
  const agents = new OfferedAgents(1_000)
  const known = (nowMs: number, ...offered: string[]) => {
    agents.offered(
      offered.map(host => offerOf(host)),
      nowMs,
    )
    return Array.from(agents, ({ offer }) => offer.hostname).join()
  }
  t.strictSame(
    [known(0, 'a', 'b'), known(1, 'a'), known(30_999), known(31_000)],
    ['a,b', 'b,a', 'b,a', 'a'],
  )
  agents.offered([offerOf('a', { role: 'other' }), offerOf('c')], 31_000)
  t.equal(agents.size, 3)
  agents.lost('S-a')
  t.equal(known(31_000), 'c')
})

t.test('maintenance holds from its first moment until before its last', async t => {
  const isRefused = (startMs: number, duration?: { nanoseconds: number }) => {
    const unavailability = { start: { nanoseconds: startMs * 1e6 }, ...(duration && { duration }) }
    const space = spaceOf('h', { more: { unavailability } })
    return 'reason' in new Round().place(appWith(), space, { nowMs: 10 })
  }
  t.strictSame([isRefused(11), isRefused(10)], [false, true])
  t.strictSame(
    [isRefused(0, { nanoseconds: 11e6 }), isRefused(0, { nanoseconds: 10e6 })],
    [true, false],
  )
})

t.test('an offer that is used up lacks resources, and not a role', async t => {
  const space = spaceOf('h', { resources: 'cpus:1;mem:128' })
  const round = new Round()
  t.equal(
    placed(
      round.place(
        appWith({ executor: '//cmd', executorResources: { cpus: 9, mem: 9, disk: 9 } }),
        space,
      ),
    ).operations.length,
    1,
  )
  t.match(round.place(appWith(), space), { reason: 'InsufficientCpus' })
  const own = appWith({ executor: '/own', executorResources: { cpus: 3.5, mem: 1, disk: 0 } })
  t.match(round.place(own, spaceOf('h')), { message: 'needs 4.5 cpus, this offer has 4' })
})

t.test(
  'an app that accepts both kinds of resources gets both, and one with data only unreserved ones',
  async t => {
    const space = () =>
      spaceOf('h', { resources: 'cpus(shop):2;cpus:2;mem:999;disk:99', role: 'shop' })
    const place = (app: Partial<App>) =>
      new Round().place(appWith({ role: 'shop', cpus: 3, ...app }), space())
    t.ok('instance' in place({ acceptedResourceRoles: ['*', 'shop'] }))
    t.match(place({ acceptedResourceRoles: ['*'] }), { message: /has 2$/ })
    t.match(place({ ...VOLUME, acceptedResourceRoles: ['shop'] }), {
      message: /3 cpus, this offer has 2$/,
    })
    const reserved = appWith({ role: 'shop', acceptedResourceRoles: ['shop'] })
    t.match(new Round().place(reserved, spaceOf('h', { role: 'shop' })), {
      reason: 'UnfulfilledRole',
    })
    const principals = (defaults: object) => {
      const app = appWith({ role: 'shop', ...VOLUME })
      const bindings = claimsOf(app).map(claim => ({ claim, volume: undefined }))
      const replica = { number: 0, bindings }
      const { operations } = placed(new Round([], [], defaults).place(app, space(), { replica }))
      return new Set(
        operations.flatMap(resourcesIn).map(({ reservations }) => reservations?.at(-1)?.principal),
      )
    }
    t.strictSame([...principals({ principal: 'me' }), ...principals({})], ['me', undefined])
  },
)

t.test('free ports follow each other across ranges, and kept ones come first', async t => {
  const range = (begin: number, end = begin) => ({ begin, end })
  const free = [range(1, 2), range(5), range(8, 9)]
  const ports = (count: number, first: number, kept: readonly ReturnType<typeof range>[] = []) => {
    const portDefinitions = Array.from({ length: count }, () => ({
      port: 0,
      protocol: 'tcp' as const,
      labels: {},
    }))
    const random = Object.assign(new SeededRandom(1), { integer: () => first })
    const found = choosePorts(appWith({ portDefinitions }), free, random, kept)
    return typeof found === 'string' ? found : found.map(({ number }) => number)
  }
  t.strictSame(ports(5, 1), [2, 5, 8, 9, 1])
  t.strictSame(ports(6, 0), 'needs 6 ports, this offer has 5')
  t.strictSame(ports(2, 1, [range(8, 9)]), [8, 9])
  t.strictSame(ports(2, 1, [range(9)]), [2, 5])
})

t.test('each volume gets a disk of its own, which may be just large enough', async t => {
  const disk = (type: 'PATH' | 'MOUNT', root: string, value: number, more = {}): Resource => ({
    name: 'disk',
    type: 'SCALAR',
    scalar: { value },
    disk: { source: { type, [type.toLowerCase()]: { root }, ...more } },
  })
  const free = Resources.of([
    ...[disk('MOUNT', '/large', 30), disk('MOUNT', '/small', 10)],
    ...[disk('PATH', '/a', 50), disk('PATH', '/b', 60, { profile: 'fast' })],
  ])
  const roots = (...wanted: readonly Partial<PersistentVolume['persistent']>[]) => {
    const volumes = wanted.map(
      (more, i): PersistentVolume => ({
        containerPath: `v${i}`,
        mode: 'RW',
        persistent: { type: 'mount', size: 10, constraints: [], ...more },
      }),
    )
    const app = appWith({ container: { type: 'MESOS', volumes } })
    const bindings = claimsOf(app).map(claim => ({ claim, volume: undefined }))
    const found = disksFor(bindings, spaceOf('h1'), free)
    if ('reason' in found) return 'none'
    const sources = found.map(({ addition }) => addition.list()[0]!.disk!.source!)
    return sources.map(({ path, mount }) => (path ?? mount)?.root).join()
  }
  t.equal(roots({}, {}), '/small,/large')
  t.equal(roots({}, {}, {}), 'none')
  t.equal(roots({ size: 11, maxSize: 30 }, { type: 'path', maxSize: 10 }), '/large,/a')
  t.equal(roots({ type: 'path', profileName: 'fast' }), '/b')
  const constraints: readonly Constraint[] = [
    ['path', 'LIKE', '/.'],
    ['path', 'UNLIKE', '/a'],
  ]
  t.equal(roots({ type: 'path', constraints }), '/b')
})

t.test('CLUSTER with a value does not follow instances that run elsewhere', async t => {
  const app = appWith({ constraints: [['rack', 'CLUSTER', 'b']] })
  t.ok('instance' in new Round([on('a')]).place(app, agent('b')))
})

t.test('an offer without CPUs and without disk for a volume is declined for CPUs', async t => {
  const space = spaceOf('h', { resources: 'mem:999', role: 'shop' })
  t.match(new Round().place(appWith({ ...VOLUME, role: 'shop' }), space), {
    reason: 'InsufficientCpus',
  })
})

t.test('a rack that has more than its share leaves the others equal shares', async t => {
  const spaces = ['a', 'b', 'c'].map(host => agent(host))
  const app = appWith({ instances: 13, constraints: [BY_RACK] })
  const round = new Round(
    Array.from({ length: 9 }, () => on('a')),
    spaces,
  )
  t.equal(round.fill(app, 4, [spaces[1]!]).length, 2)
})

t.test('a rack that was not known gets its share as soon as it is offered', async t => {
  const app = appWith({ instances: 4, constraints: [BY_RACK] })
  t.equal(new Round([], [agent('a')]).fill(app, 4, [agent('b')]).length, 2)
})
