// A log that is started where its replica must not vote refuses to start, and says why.

import t from 'tap'
import { checkHome } from '../../src/log/replica/home.ts'
import type { Home } from '../../src/log/disk/storage.ts'
import { Members, relocate } from '../../src/log/log.ts'
import type { VirtualDisk } from '../../src/sim/virtual-disk.ts'
import { address, type Disk, Ensemble, filesOf, type Member } from './ensemble.ts'

const alone = (self: string): Home => ({ self, kind: 'alone', members: [], quorum: 1 })
const list = (self: string, ...members: string[]): Home => ({
  self,
  kind: 'list',
  members,
  quorum: Math.floor(members.length / 2) + 1,
})
const live = (self: string, quorum: number): Home => ({ self, kind: 'live', members: [], quorum })

const refusal = (home: Home, now: Home, version = 0): string | undefined => {
  try {
    checkHome(home, now, { status: 'VOTING', version })
    return undefined
  } catch (error) {
    const { message, hint } = error as { message: string; hint: string }
    return `${message} ${hint}`
  }
}

t.test('where a replica may vote', async t => {
  const three = ['a:1', 'b:1', 'c:1']
  const may: [Home, Home, number?][] = [
    [alone('a:1'), alone('a:2')],
    [alone('a:1'), list('a:1', 'a:1')],
    [list('a:1', 'a:1'), alone('b:1')],
    [list('a:1', 'a:1'), list('b:1', 'b:1')],
    [alone('a:1'), live('a:1', 1)],
    [list('a:1', ...three), list('a:1', 'c:1', 'a:1', 'b:1')],
    [list('a:1', ...three), live('a:1', 2)],
    [live('a:1', 2), live('b:1', 2)],
    [list('a:1', ...three), live('b:1', 2)],
    [live('a:1', 2), list('b:1', ...three), 1],
    [live('a:1', 2), live('a:1', 3)],
    [live('a:1', 3), live('a:1', 2)],
    [live('a:1', 2), list('b:1', ...three)],
    [list('a:1', ...three), list('a:1', 'a:1', 'd:1', 'e:1'), 4],
  ]
  for (const [home, now, version] of may)
    t.equal(refusal(home, now, version), undefined, JSON.stringify([home, now]))
  const mayNot: [Home, Home, RegExp, number?][] = [
    [alone('a:1'), list('a:1', ...three), /written by a single master.*--masters=a:1.*--add/],
    [list('a:1', 'a:1'), list('a:1', ...three), /by the masters a:1, .*--add/],
    [alone('a:1'), live('a:1', 2), /a quorum of 2/],
    [alone('a:1'), { ...list('a:1', 'a:1', 'b:1'), quorum: 1 }, /is now to be that of a:1,b:1\./],
    [
      { ...list('a:1', 'a:1', 'b:1'), quorum: 1 },
      alone('a:1'),
      /that of a single master\. Start it with/,
    ],
    [live('a:1', 2), live('a:1', 1), /with a quorum of 2, .* quorum of 1\. Start it as before/],
    [live('a:1', 3), list('a:1', ...three), /Start it as before/],
    [list('a:1', 'a:1'), list('b:1', 'b:1'), /belongs to the process at a:1/, 1],
    [list('a:1', ...three), alone('a:1'), /its log would diverge/],
    [list('a:1', ...three), list('a:1', 'a:1', 'b:1', 'd:1'), /mesos-log members/],
    [list('a:1', ...three), live('a:1', 3), /a quorum of 3/],
    [live('a:1', 2), alone('a:1'), /alone, its log would diverge/],
    [live('a:1', 2), live('a:1', 4), /a quorum of 4/],
    [live('a:1', 1), live('a:1', 2), /a quorum of 2/],
    [list('b:1', ...three), list('c:1', ...three), /belongs to the process at b:1.*relocate/],
    [list('b:1', ...three), list('d:1', ...three), /belongs to the process at b:1.*--add=d:1/, 2],
  ]
  for (const [home, now, expected, version] of mayNot)
    t.match(refusal(home, now, version), expected, JSON.stringify([home, now]))
  const now = list('a:1', ...three)
  const grown = list('a:1', ...three, 'd:1')
  t.doesNotThrow(() => checkHome(now, grown, { status: 'RECOVERING', version: 0 }))
  const others = list('a:1', 'a:1', 'e:1', 'f:1')
  t.throws(() => checkHome(now, others, { status: 'RECOVERING', version: 0 }), { code: 'conflict' })
  // Neither the old nor the new address of this replica counts as another member.
  const renamed = list('b:1', 'a:1', 'b:1', 'e:1')
  t.throws(() => checkHome(now, renamed, { status: 'RECOVERING', version: 0 }), /is now to be/)
  t.doesNotThrow(() => checkHome(alone('a:1'), now, { status: 'EMPTY', version: 0 }))
  t.doesNotThrow(() => checkHome(undefined, now, { status: 'VOTING', version: 0 }))
})

type Process = Member<VirtualDisk & Disk>

/** No process yet: each is added with what it is told of the members. */
const ensemble = (seed: number): Ensemble<VirtualDisk & Disk> =>
  new Ensemble(0, { seed, disk: filesOf(2_000) })

t.test('two logs that were written apart do not become one', async t => {
  const e = ensemble(1)
  const all = [1, 2, 3].map(address)
  const one = e.add([])
  await e.start(one)
  t.notOk((await e.append(await e.elect(one), 'of one')).includes(undefined))
  e.crash(one)
  one.replicas = all
  await t.rejects(e.start(one), { code: 'conflict', hint: /--masters=10\.0\.0\.1:5050/ })
  for (const _ of [2, 3]) await e.start(e.add(all))
  e.world.crash(one.address)
  // Started as before, it has its entries.
  one.replicas = [one.address]
  await e.start(one)
  await e.elect(one)
  t.same(await e.texts(one, 0), ['of one'])
})

t.test('a copy of another directory is found out, though nobody has a list', async t => {
  const e = ensemble(2)
  const all = [1, 2, 3].map(address)
  // As with ZooKeeper, processes hear who the members are when they run already.
  const start = async (process: Process): Promise<void> => {
    const live = Members.live(2)
    process.replicas = live
    await e.start(process)
    await e.world.advance(50)
    live.change(all)
  }
  for (const _ of all) await start(e.add(all))
  const [one, two, three] = e.members as [Process, Process, Process]
  t.notOk((await e.append(await e.elect(one), 'a')).includes(undefined))
  await e.world.advance(1_000)
  e.crash(three)
  e.crash(two)
  await start(two)
  two.disk.release()
  await start(e.add(all, three.address, two.disk))
  await e.world.advance(3_000)
  t.ok(e.logger.messages('error').some(message => /one directory is a copy/.test(message)))
})

t.test('masters that were changed while they ran, and have other addresses now', async t => {
  const e = ensemble(3)
  const one = e.add([address(1)])
  await e.start(one)
  const writer = await e.elect(one)
  await e.append(writer, 'a')
  const two = e.add([1, 2].map(address))
  await e.start(two)
  for (;;) {
    const asked = one.service!.ask('change', { add: two.address }, { timeoutMs: 60_000 })
    const { type } = await e.run(asked)
    if (type === 'changed') break
    t.equal(type, 'catching up')
    await e.world.advance(100)
  }
  await e.append(writer, 'b')
  await e.world.advance(1_000)
  for (const process of [one, two]) e.crash(process)
  const list = ['10.0.1.1:5050', '10.0.1.2:5050']
  const moved = [one, two].map((process, i) => e.add(list, list[i], process.disk))
  const first = moved[0]!
  await t.rejects(e.start(first), { code: 'conflict', hint: /relocate/ })
  e.world.crash(first.address)
  for (const { address, disk } of moved) {
    disk.release()
    const relocated = (members: readonly string[]) =>
      e.run(relocate(disk.storage(e.world.clock), address, members))
    await t.rejects(relocated([address]), { message: /has 2 masters, and these are 1/ })
    await relocated(list)
  }
  first.replicas = Members.live(2)
  await t.rejects(e.start(first), {
    code: 'conflict',
    hint: /--masters=10\.0\.1\.1:5050,10\.0\.1\.2:5050/,
  })
  e.world.crash(first.address)
  first.disk.release()
  first.replicas = list
  await e.start(...moved)
  t.notOk((await e.append(await e.elect(first), 'c')).includes(undefined))
})
