// Isolators that poll all containers: disk usage and listening ports.

import t from 'tap'
import { diskIsolator } from '../../../../src/agent/containers/isolators/disk-du.ts'
import type { Isolator } from '../../../../src/agent/containers/isolators/isolator.ts'
import { portsIsolator } from '../../../../src/agent/containers/isolators/network-ports.ts'
import type { ContainerConfig } from '../../../../src/agent/containers/spec/container.ts'
import { emptyPlan } from '../../../../src/agent/containers/spec/launch-plan.ts'
import { collectingLogger } from '../../../../src/base/log.ts'
import { World } from '../../../../src/sim/world.ts'
import { VOLUME } from '../../volume.ts'

const MB = 2 ** 20
const AMOUNTS = { cpus: 1, memMb: 32 }

const begin = (isolator: Isolator, containerId: string, more: Partial<ContainerConfig> = {}) =>
  void isolator.prepare(
    {
      containerId,
      resources: AMOUNTS,
      limits: {},
      info: undefined,
      sandbox: '/box',
      ...more,
    },
    emptyPlan(),
  )

function disk(enforces = true) {
  const log = collectingLogger()
  const world = new World({ log })
  const asked: string[][] = []
  const sizes = new Map<string, number>()
  const isolator = diskIsolator({
    measure: async paths => {
      asked.push([...paths])
      if (sizes.has('broken')) throw new Error('du: no such program')
      return new Map(sizes)
    },
    enforces,
    intervalMs: 1_000,
    clock: world.clock,
    log,
  })
  const usage = (id: string) => {
    const statistics = {}
    void isolator.usage!(id, 1, statistics)
    return statistics
  }
  return { log, world, asked, sizes, isolator, usage }
}

const tooLarge = (used: number, quota: number) => ({
  reason: 'REASON_CONTAINER_LIMITATION_DISK',
  message: `Disk usage (${used}MB) exceeds quota (${quota}MB)`,
  resources: [{ name: 'disk', type: 'SCALAR', scalar: { value: used } }],
})

t.test('a sandbox is limited to the requested disk', async t => {
  const { world, sizes, isolator, usage, log, asked } = disk()
  begin(isolator, 'c', { resources: { ...AMOUNTS, diskMb: 10 } })
  begin(isolator, 'free', { sandbox: '/free' })
  t.strictSame(usage('c'), { disk_limit_bytes: 10 * MB }, 'it is not measured yet')
  t.equal(isolator.limitation!('c'), undefined)
  sizes.set('/box', 10 * MB).set('/free', 99 * MB)
  await world.advance(999)
  t.strictSame(asked, [])
  await world.advance(1)
  t.strictSame(asked, [['/box', '/free']])
  t.strictSame(usage('c'), { disk_limit_bytes: 10 * MB, disk_used_bytes: 10 * MB })
  t.strictSame(usage('free'), { disk_used_bytes: 99 * MB })
  t.equal(isolator.limitation!('c'), undefined)
  t.equal(
    isolator.limitation!('free'),
    undefined,
    'a container that asked for no disk may take some',
  )
  sizes.set('/box', 11 * MB)
  await world.advance(1_000)
  t.strictSame(isolator.limitation!('c'), tooLarge(11, 10))
  void isolator.update!('c', { ...AMOUNTS, diskMb: 11 }, {})
  void isolator.update!('x', { ...AMOUNTS, diskMb: 11 }, {})
  t.equal(isolator.limitation!('c'), undefined)
  t.strictSame([usage('x'), isolator.limitation!('x')], [{}, undefined])

  sizes.set('broken', 1)
  await world.advance(1_000)
  t.strictSame(log.messages('warn'), ['failed to measure the disk usage of sandboxes'])
  t.match(usage('c'), { disk_used_bytes: 11 * MB }, 'the last size that is known')
  sizes.clear()
  await world.advance(1_000)
  t.match(usage('c'), { disk_used_bytes: 11 * MB })
  for (const id of ['c', 'free']) void isolator.cleanup!(id)
  asked.length = 0
  await world.advance(5_000)
  t.strictSame(asked, [], 'nothing is measured without a container')
  begin(isolator, 'c')
  await world.advance(1_000)
  t.equal(asked.length, 1)
})

t.test('a volume has its own quota, unless it is a whole disk', async t => {
  const { world, sizes, isolator, asked } = disk()
  const whole = { ...VOLUME, path: '/disk', isWholeDisk: true }
  const other = { ...VOLUME, path: '/volumes/w' }
  begin(isolator, 'c', { volumes: [VOLUME, whole, other] })
  begin(isolator, 'd', { volumes: [VOLUME] })
  sizes.set('/volumes/v', 10 * MB).set('/volumes/w', 10 * MB)
  await world.advance(1_000)
  t.strictSame(asked, [['/box', '/volumes/v', '/volumes/w']])
  t.equal(isolator.limitation!('c'), undefined)
  sizes.set('/volumes/w', 12 * MB)
  await world.advance(1_000)
  t.strictSame(isolator.limitation!('c'), tooLarge(12, 10))
  t.equal(isolator.limitation!('d'), undefined)
  sizes.clear()
  await world.advance(1_000)
  t.strictSame(isolator.limitation!('c'), tooLarge(12, 10))
})

t.test('the sandboxes of nested containers count towards their parent', async t => {
  const { world, sizes, isolator, usage } = disk(false)
  for (const [id, mb] of [
    ['a..b..c', 4],
    ['a', 1],
    ['a..b', 2],
    ['ab', 8],
  ] as const) {
    begin(isolator, id, { sandbox: `/${id}`, resources: { ...AMOUNTS, diskMb: 1 } })
    sizes.set(`/${id}`, mb * MB)
  }
  begin(isolator, 'unmeasured..d', { sandbox: '/none' })
  begin(isolator, 'unmeasured', { sandbox: '/none' })
  await world.advance(1_000)
  const used = ['a', 'a..b', 'a..b..c', 'ab'].map(id => usage(id))
  t.match(
    used,
    [7, 6, 4, 8].map(mb => ({ disk_used_bytes: mb * MB })),
  )
  await world.advance(1_000)
  t.match(usage('a'), { disk_used_bytes: 7 * MB }, 'nothing is counted twice')
  t.equal(isolator.limitation!('a'), undefined, 'the agent only measures')
})

t.test('many sandboxes are measured in batches', async t => {
  const { world, isolator, asked } = disk()
  for (let i = 0; i < 1_001; i++) begin(isolator, `c${i}`, { sandbox: `/${i}` })
  await world.advance(1_000)
  t.strictSame(
    asked.map(({ length }) => length),
    [500, 500, 1],
  )
  t.strictSame(new Set(asked.flat()).size, 1_001)
})

/** Sockets by inode, with the port and the process that has them. */
function ports(more: { enforces?: boolean; checked?: { begin: number; end: number }[] } = {}) {
  const log = collectingLogger()
  const world = new World({ log })
  const sockets = new Map<string, readonly [port: number, pid: number]>()
  const asked: number[] = []
  const state = { isBroken: false }
  const isolator = portsIsolator({
    sockets: {
      listening: async () => {
        if (state.isBroken) throw new Error('no table')
        return new Map([...sockets].map(([inode, [port]]) => [inode, port]))
      },
      of: async pid => {
        asked.push(pid)
        return [...sockets].filter(([, [, its]]) => its === pid).map(([inode]) => inode)
      },
    },
    members: id => (id === 'c' ? [1, 2] : [3]),
    checked: more.checked,
    enforces: more.enforces ?? true,
    intervalMs: 1_000,
    clock: world.clock,
    log,
  })
  const found = async (id = 'c') => {
    await world.advance(1_000)
    return isolator.limitation!(id)
  }
  return { log, world, sockets, asked, state, isolator, found }
}

const range = (begin: number, end = begin) => ({ begin, end })
const listens = (list: string, ...ranges: object[]) => ({
  reason: 'REASON_CONTAINER_LIMITATION',
  message: `Container is listening on unallocated port(s): ${list}`,
  resources: [{ name: 'ports', type: 'RANGES', ranges: { range: ranges } }],
})

t.test('a container may listen on its own ports only', async t => {
  const { sockets, asked, isolator, found, world, log, state } = ports()
  begin(isolator, 'c', { resources: { ...AMOUNTS, ports: [range(80, 81)] } })
  begin(isolator, 'd')
  sockets.set('a', [80, 1]).set('b', [81, 2]).set('m', [22, 9])
  t.equal(await found(), undefined)
  t.strictSame(asked.splice(0), [1, 2, 3])
  t.equal(await found(), undefined)
  t.strictSame(asked.splice(0), [], 'the process of a known socket is not looked for again')
  sockets.set('e', [90, 2]).set('f', [82, 1]).set('g', [83, 1])
  t.strictSame(await found(), listens('82, 83, 90', range(82, 83), range(90)))
  t.equal(isolator.limitation!('d'), undefined)
  sockets.set('h', [80, 3])
  t.strictSame(await found('d'), listens('80', range(80)))

  void isolator.cleanup!('c')
  t.equal(isolator.limitation!('c'), undefined)
  void isolator.update!('c', { ...AMOUNTS, ports: [] }, {})
  t.equal(await found(), undefined, 'nobody looks at a container that has ended')
  state.isBroken = true
  await world.advance(1_000)
  t.strictSame(log.messages('warn'), ['failed to check the ports of containers'])
  state.isBroken = false
  void isolator.cleanup!('d')
  begin(isolator, 'd', { resources: { ...AMOUNTS, ports: [range(80)] } })
  t.equal(await found('d'), undefined)
  void isolator.update!('d', AMOUNTS, {})
  t.strictSame(await found('d'), listens('80', range(80)))
  void isolator.cleanup!('d')
  await world.advance(1_000)
  sockets.set('z', [1, 1])
  asked.length = 0
  await world.advance(5_000)
  t.strictSame(asked, [])
})

t.test('port checks can be restricted to a range, or only logged', async t => {
  const some = ports({ checked: [range(80, 89)] })
  const lenient = ports({ enforces: false })
  for (const { isolator, sockets } of [some, lenient]) {
    begin(isolator, 'c')
    sockets.set('a', [89, 1]).set('b', [90, 1])
  }
  t.strictSame(await some.found(), listens('89', range(89)))
  t.equal(await lenient.found(), undefined)
  t.strictSame(lenient.log.messages('warn'), [listens('89, 90').message])
})
