// One member receives everything and never responds, like a stopped process. The others continue
// without it.

import t from 'tap'
import { MemoryDisk } from '../../src/sim/memory-storage.ts'
import { DamagedLogError } from '../../src/log/log.ts'
import { address, Ensemble, WatchedDisk } from './ensemble.ts'

const texts = (count: number): string[] => Array.from({ length: count }, (_, i) => `v${i}`)

async function running<D extends MemoryDisk>(size: number, disk?: () => D): Promise<Ensemble<D>> {
  const e = new Ensemble<D>(size, disk && { disk })
  await e.start()
  await e.voting()
  return e
}

t.test('a lagging replica catches up quickly', async t => {
  const e = await running(3)
  const writer = await e.elect(0)
  e.crash(2)
  await e.append(writer, ...texts(40))
  await e.world.advance(500)
  e.world.pause(address(2))
  await e.start(2)
  await e.voting(2)
  await e.elect(2)
  t.strictSame(await e.texts(2), texts(40))
})

t.test('a replica that lost its disk recovers from the others', async t => {
  const e = await running(5)
  await e.append(await e.elect(0), ...texts(20))
  e.crash(4)
  e.members[4]!.disk.wipe()
  e.world.pause(address(2))
  await e.start(4)
  await e.voting(4)
  t.strictSame(await e.texts(4), texts(20))
})

t.test('a corrupt value is fetched from the next replica', async t => {
  const e = await running(3, () => new WatchedDisk())
  await e.append(await e.elect(2), ...texts(3))
  await e.world.advance(500)
  e.members[2]!.disk.onRead = position => {
    if (position === 2) throw new DamagedLogError('memory', 0, 'it is damaged')
  }
  e.world.pause(address(1))
  t.strictSame(await e.texts(2), texts(3))
})

t.test('the status shows unresponsive members, and those that reject this process', async t => {
  const e = new Ensemble(4, { replicas: [1, 2, 3].map(address) })
  // Process 2 was started with another list, and its replica has not recovered.
  e.members[1]!.replicas = [2, 3, 4].map(address)
  await e.start(0, 1, 2)
  await e.world.advance(1_000)
  e.world.pause(address(3))
  const found = await e.run(e.members[0]!.service!.ask('standings', {}), 5_000)
  t.strictSame(found, [
    { member: address(1), standing: 'EMPTY' },
    { member: address(2), standing: 'stranger' },
    { member: address(3), standing: 'silent' },
  ])
})

t.test('members are changed without it, as long as the others are enough', async t => {
  const e = await running(4)
  const writer = await e.elect(0)
  await e.append(writer, 'a')
  await e.world.advance(500)
  e.world.pause(address(4))
  const change = { remove: address(3) }
  const changed = e.members[0]!.service!.ask('change', change, { timeoutMs: 60_000 })
  t.strictSame(await e.run(changed, 10_000), {
    type: 'changed',
    members: [1, 2, 4].map(address),
  })
  t.strictSame(await e.append(writer, 'b'), [3])
})
