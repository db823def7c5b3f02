// Members are added and removed while the log runs: acknowledged entries stay, whoever votes.

import t from 'tap'
import type { Address } from '../../src/actors/pid.ts'
import { SeededRandom } from '../../src/base/random.ts'
import { DEFAULT_TIMING, type Host, writePhase } from '../../src/log/consensus/phases.ts'
import { nextMembers } from '../../src/log/consensus/reconfigure.ts'
import { recover } from '../../src/log/consensus/recover.ts'
import { Members, type Writer } from '../../src/log/log.ts'
import type { WriteResponse } from '../../src/messages/log.ts'
import type { VirtualDisk } from '../../src/sim/virtual-disk.ts'
import { address, bytes, type Disk, Ensemble, filesOf, type Member } from './ensemble.ts'
import { seeds } from '../seeds.ts'

type Process = Member<VirtualDisk & Disk>

/** Processes `1`, `2`, …, of which more are started one by one. */
class Growing extends Ensemble<VirtualDisk & Disk> {
  constructor(seed: number, size = 3) {
    super(size, { seed, disk: filesOf(2_000) })
  }

  process(n: number): Process {
    return this.members[n - 1]!
  }

  /** Starts the next process. Its flag names these members, and itself. */
  async startNew(...others: readonly number[]): Promise<Process> {
    const self = address(this.members.length + 1)
    const process = this.add([...others.map(address), self])
    await this.start(process)
    return process
  }

  /** Changes of members, and rivals, may cost it any number of tries. */
  override elect(which: Process, tries = 1_000): Promise<Writer> {
    return super.elect(which, tries)
  }

  /** Asks `by` for a change, again and again while the new member has to catch up first. */
  async change(by: Process, change: { add: string } | { remove: string }) {
    for (;;) {
      const result = await this.run(by.service!.ask('change', change, { timeoutMs: 60_000 }))
      if (result.type !== 'catching up') return result
      await this.world.advance(100)
    }
  }

  /** The members, as the running process with the latest news knows them. */
  get latest(): Members {
    const known = this.running.map(process => process.known!)
    return known.reduce((a, b) => (b.version > a.version ? b : a))
  }

  get running(): Process[] {
    return this.members.filter(({ runtime }) => runtime)
  }
}

t.test('decides what members there are after a change', async t => {
  const [a, b, c] = ['a:1', 'b:1', 'c:1']
  t.same(nextMembers([a, b], a, { add: c }), { members: [a, b, c] })
  t.same(nextMembers([a, b, c], a, { remove: b }), { members: [a, c] })
  t.match(nextMembers([a, b], a, { add: b }), { why: /b:1 is a member already/ })
  t.match(nextMembers([a, b], a, { remove: c }), { why: /not a member; the members are a:1, b:1/ })
  t.match(nextMembers([a, b], a, { remove: a }), { why: /is the leader/ })
  t.match(nextMembers([], a, { add: b }), { why: /--masters/ })
})

t.test('the latest change that the log has chosen counts, unless another system lists them', t => {
  const proposal = 1
  const chosen = (version: number, ...members: Address[]) => ({
    version,
    members,
    at: version,
    proposal,
  })
  const members = Members.fixed(['a:1', 'b:1', 'c:1'])
  let changes = 0
  members.follow(() => changes++)
  members.adopt(chosen(2, 'a:1', 'b:1'))
  members.adopt(chosen(2, 'a:1', 'd:1'))
  members.adopt(chosen(1, 'a:1', 'b:1', 'c:1', 'd:1'))
  t.same([members.addresses, members.quorum, changes], [['a:1', 'b:1'], 2, 1])
  const live = Members.live(2)
  live.change(['a:1', 'b:1', 'c:1'])
  live.adopt(chosen(1, 'a:1'))
  t.same([live.addresses, live.quorum], [['a:1', 'b:1', 'c:1'], 2])
  t.end()
})

t.test('three members become six, and the first three leave; nothing is lost', async t => {
  const e = new Growing(1)
  await e.start()
  let leader = e.process(1)
  let writer = await e.elect(leader)
  const written: string[] = []
  const write = async (count: number): Promise<void> => {
    for (let i = 0; i < count; i++) {
      written.push(`v${written.length}`)
      t.not(await e.run(writer.append(bytes(written.at(-1)!))), undefined)
    }
  }
  await write(20)
  for (const n of [4, 5, 6]) {
    const process = await e.startNew(1, 2, 3)
    t.match(await e.change(leader, { add: address(n) }), { type: 'changed' })
    await write(5)
    await e.voting(process)
  }
  t.notOk(
    e.logger.messages('info').some(message => /has been replaced/.test(message)),
    'no change costs the leader its election',
  )
  t.equal(leader.known!.quorum, 4)
  for (const n of [1, 2, 3]) {
    if (leader === e.process(n)) {
      leader = e.process(6)
      writer = await e.elect(leader)
    }
    t.match(await e.change(leader, { remove: address(n) }), { type: 'changed' })
    // A process may end as soon as it is removed.
    e.crash(e.process(n))
    await write(5)
  }
  t.same(leader.known!.addresses, [4, 5, 6].map(address))
  // A quorum of three members is two: with one of them gone the log goes on.
  e.crash(e.process(5))
  await write(3)
  t.same(await e.texts(leader), written)
  leader = e.process(5)
  await e.start(leader)
  t.same(leader.replicas, [1, 2, 3, 5].map(address), 'whatever its flag says')
  writer = await e.elect(leader)
  await write(2)
  t.same(await e.texts(leader), written)
  t.same(leader.known!.addresses, [4, 5, 6].map(address), 'its disk has the members')
  t.same(e.world.fatalities, [])
})

t.test('a member that was away finds the others, though it has never heard of them', async t => {
  const e = new Growing(2)
  await e.start()
  const first = await e.elect(e.process(1))
  await e.append(first, 'a')
  e.crash(e.process(3))
  for (const n of [4, 5]) {
    const process = await e.startNew(1, 2)
    t.match(await e.change(e.process(1), { add: address(n) }), { type: 'changed' })
    await e.voting(process)
  }
  // A member that process 3 does not know leads, and truncates the entries that tell of it.
  const writer = await e.elect(e.process(5))
  const last = (await e.append(writer, 'b', 'c', 'd')).at(-1)!
  await e.run(writer.truncate(last))
  await e.start(e.process(3))
  await e.world.advance(3_000)
  t.same(e.process(3).known!.addresses, [1, 2, 3, 4, 5].map(address))
  await e.elect(e.process(3))
  t.same(await e.texts(e.process(3)), ['d'])
})

t.test('a new member needs no fence, even if another is removed before it votes', async t => {
  const e = new Growing(4)
  await e.start()
  await e.voting()
  const leader = e.process(1)
  const writer = await e.elect(leader)
  await e.append(writer, 'a')
  const four = await e.startNew(1, 2, 3)
  await e.startNew(1, 2, 3)
  t.match(await e.change(leader, { add: address(4) }), { type: 'changed' })
  // Process 4 looks twice a second whether it is a member.
  t.notOk(four.log!.recovered)
  t.match(await e.change(leader, { remove: address(3) }), { type: 'changed' })
  t.notOk(four.log!.recovered)
  const another = { add: address(5) }
  const asked = leader.service!.ask('change', another, { timeoutMs: 60_000 })
  t.match(await e.run(asked), { type: 'catching up' }, 'process 5 has to wait until 4 votes')
  await e.world.until(() => four.log!.recovered, 'it votes', 3_000)
  t.match(await e.change(leader, another), { type: 'changed' })
  t.same((await e.append(writer, 'b')).includes(undefined), false, 'the leader was not deposed')
  t.same(await e.texts(leader), ['a', 'b'])
})

t.test('a member that missed a change learns it from the next candidate', async t => {
  const e = new Growing(5)
  await e.start()
  await e.voting()
  await e.append(await e.elect(e.process(1)), 'a')
  const four = await e.startNew(1, 2, 3)
  const lost = e.world.network.drop(
    ({ to, message }) => to === address(2) && message === 'log.replica/chosen',
  )
  t.match(await e.change(e.process(1), { add: address(4) }), { type: 'changed' })
  await e.world.until(() => four.log!.recovered, 'it votes', 3_000)
  t.ok(lost.count > 0)
  lost.stop()
  e.crash(e.process(3))
  // A quorum of four members is three: nobody is elected without process 2, which has missed the change.
  const writer = await e.elect(four)
  t.notOk((await e.append(writer, 'b')).includes(undefined))
  t.same(await e.texts(four), ['a', 'b'])
})

t.test('a change that cannot be made is refused, with a reason', async t => {
  const e = new Growing(3)
  await e.start()
  const [one, two, three] = e.members as [Process, Process, Process]
  const writer = await e.elect(one)
  await e.append(writer, 'a')
  t.match(await e.change(two, { add: address(4) }), { type: 'refused', why: /is not the leader/ })
  t.match(await e.change(one, { add: address(4) }), {
    type: 'refused',
    why: /does not respond.*--masters/,
  })
  t.match(await e.change(one, { add: address(2) }), { type: 'refused', why: /member already/ })
  t.match(await e.change(one, { remove: address(1) }), { type: 'refused', why: /Stop it, so that/ })
  const ofAnotherLog = e.add([address(7)], address(7))
  await e.start(ofAnotherLog)
  await e.elect(ofAnotherLog)
  t.match(await e.change(one, { add: address(7) }), {
    type: 'refused',
    why: /has a log already.*VOTING/,
  })
  // Processes 1 and 3 would stay, and both must have all entries; but 3 is down.
  e.crash(three)
  t.match(await e.change(one, { remove: address(2) }), {
    type: 'refused',
    why: /Fewer than 2 of/,
  })
  t.notOk((await e.append(writer, 'b')).includes(undefined), 'and the log goes on')
  t.same(await e.texts(one), ['a', 'b'])
})

t.test('a membership change with an unknown outcome is reported as unknown', async t => {
  const e = new Growing(8)
  await e.start()
  const [one, two] = e.members as [Process, Process]
  await e.append(await e.elect(one), 'a')
  await e.world.advance(500)
  const lost = e.world.network.drop(
    ({ from, message }) => from === address(1) && message === 'log.replica/write',
  )
  const asked = one.service!.ask('change', { remove: address(3) }, { timeoutMs: 60_000 })
  await e.world.until(() => lost.count > 0, 'the change is written')
  await e.elect(two)
  lost.stop()
  t.strictSame(await e.run(asked), { type: 'unknown' })
})

t.test('a change is not made from an outdated list of members', async t => {
  const e = new Growing(9, 4)
  await e.start()
  const [one, two] = e.members as [Process, Process]
  await e.append(await e.elect(one), 'a')
  await e.world.advance(500)
  // The first process waits for answers while the second one leads, and changes the members.
  const lost = e.world.network.drop(
    ({ from, message }) => from === address(1) && message === 'log.replica/settled',
  )
  const asked = one.service!.ask('change', { remove: address(3) }, { timeoutMs: 60_000 })
  await e.world.until(() => lost.count > 0, 'it asks')
  await e.elect(two)
  t.match(await e.change(two, { remove: address(4) }), { type: 'changed' })
  await e.elect(one)
  lost.stop()
  t.match(await e.run(asked), { type: 'refused', why: /changed concurrently/ })
  t.same(one.known!.addresses, [1, 2, 3].map(address))
})

t.test('one member becomes three, if it was started with a list', async t => {
  const e = new Growing(4, 1)
  await e.start()
  const one = e.process(1)
  const writer = await e.elect(one)
  const written = ['a', 'b', 'c', 'd', 'e']
  await e.append(writer, ...written)
  for (const n of [2, 3]) {
    await e.startNew(1)
    t.match(await e.change(one, { add: address(n) }), { type: 'changed' })
  }
  const three = e.process(3)
  await e.voting(three)
  e.crash(one)
  const next = await e.elect(three)
  t.notOk((await e.append(next, 'f')).includes(undefined))
  t.same(await e.texts(three), [...written, 'f'])
})

t.test('a write is sent again to a new member until that votes, and to nobody else', async t => {
  const accept: WriteResponse = { type: 'accept', proposal: 1, position: 5 }
  const ignored: WriteResponse = { type: 'ignored', position: 5 }
  const outcome = async (...answers: readonly (readonly WriteResponse[])[]) => {
    const members = answers.map((given, i) => {
      let asked = 0
      return { pid: `log-replica(1)@${address(i + 1)}`, ask: async () => given[asked++] ?? ignored }
    })
    const host = {
      network: {
        watch: async () => {},
        hasJoined: (member: string, replica: string | undefined) =>
          member === members.at(-1)!.pid && replica === 'new',
        members,
        size: members.length,
      },
      quorum: 3,
      timing: DEFAULT_TIMING,
      random: new SeededRandom(1),
      sleep: async () => {},
    }
    const request = { proposal: 1, position: 5, values: [{ type: 'NOP' }] } as const
    return writePhase(host as unknown as Host, { ...request, values: [...request.values] })
  }
  const empty: WriteResponse = { ...ignored, empty: 'new' }
  t.same(await outcome([accept], [accept], [ignored], [empty, empty, accept]), { type: 'accept' })
  t.same(await outcome([accept], [accept], [ignored], [{ ...ignored, empty: 'other' }]), {
    type: 'ignored',
  })
  // A member that ignores a write because it has learned another value has given its answer.
  t.same(await outcome([accept], [accept], [ignored], [ignored]), { type: 'ignored' })
})

t.test('a new member votes when it has learned the change that added it', async t => {
  const membership = {
    at: 5,
    proposal: 7,
    version: 1,
    members: [],
    joined: { member: 'a:1', replica: 'new' },
  }
  const asked: string[] = []
  let learnedBelow = 3
  const local = {
    ask: async (name: string, { status, promised }: { status?: string; promised?: number }) => {
      if (name === 'become') asked.push(`${status} ${promised} below ${learnedBelow}`)
      return { status: 'EMPTY', membership, replica: 'new', learnedBelow }
    },
  }
  const host = {
    local,
    timing: DEFAULT_TIMING,
    random: new SeededRandom(1),
    network: { members: [] },
    sleep: async () => void learnedBelow++,
  }
  await recover(host as unknown as Host, true)
  t.strictSame(asked, ['VOTING 7 below 6'])
})

t.test('two members start a log, and so do four', async t => {
  for (const count of [2, 4]) {
    const e = new Growing(count, count)
    await e.start()
    await e.voting()
    const writer = await e.elect(e.process(1))
    t.notOk((await e.append(writer, 'a')).includes(undefined))
  }
})

t.test('one of two concurrent changes is rejected', async t => {
  const e = new Growing(5)
  await e.start()
  const [one, two, three] = e.members as [Process, Process, Process]
  const writer = await e.elect(one)
  await e.append(writer, 'a')
  const [first, second] = await Promise.all([
    e.change(one, { remove: address(2) }),
    e.change(one, { remove: address(3) }),
  ])
  t.match(first, { type: 'changed', members: [1, 3].map(address) })
  t.match(second, { type: 'refused', why: /in progress/ })
  t.equal(one.known!.addresses.length, 2)
  await e.world.advance(3_000)
  for (const process of [one, three]) t.same(process.known!.version, 1)
  t.notOk(one.known!.has(two.address))
  t.match(await e.change(one, { remove: address(3) }), { type: 'changed' })
  t.same(one.known!.addresses, [address(1)])
})

t.test('a truncation carries the membership, also to replicas that missed changes', async t => {
  const e = new Growing(7)
  await e.start()
  const [one, two] = e.members as [Process, Process]
  const writer = await e.elect(one)
  await e.voting()
  await e.append(writer, 'a', 'b')
  await e.world.advance(500)
  const { network } = e.world
  network.partition([address(3)], [1, 2, 4, 5].map(address))
  // Process 2 votes, but hears of no change, and cannot ask for one.
  let isDeaf = true
  network.drop(({ to, from, message }) => {
    if (from === address(2) && message === 'log.replica/recover') return true
    if (!isDeaf) return false
    const chosen = to === address(2) && message === 'log.replica/chosen'
    return chosen || (from === address(2) && message === 'log.replica/fetch')
  })
  for (const n of [4, 5]) {
    const process = await e.startNew(1, 2, 3)
    t.match(await e.change(one, { add: address(n) }), { type: 'changed' })
    await e.voting(process)
  }
  const last = (await e.append(writer, 'c', 'd')).at(-1)!
  await e.run(writer.truncate(last))
  t.equal(two.known!.version, 0)
  isDeaf = false
  await e.append(writer, 'e')
  await e.world.advance(1_000)
  t.equal(two.known!.version, 2)
  network.heal()
  network.partition([2, 3].map(address), [1, 4, 5].map(address))
  const rival = e.writer(two).start()
  t.notOk((await e.append(writer, 'f')).includes(undefined))
  await e.world.advance(10_000)
  let isElected = false
  void rival.then(position => (isElected = position !== undefined))
  await e.world.advance(10_000)
  t.notOk(isElected, 'two of five are no quorum')
})

/** Changes of members among crashes of the leader. Returns how many were made. */
async function changesAmongCrashes(seed: number): Promise<number> {
  const e = new Growing(seed)
  await e.start()
  let changes = 0
  const acknowledged: string[] = []
  let values = 0
  for (let round = 0; round < 12; round++) {
    const { latest } = e
    const able = e.running.filter(({ address, log }) => latest.has(address) && log!.recovered)
    if (able.length === 0) {
      await e.world.advance(1_000)
      continue
    }
    const leader = able[e.random.integer(able.length)]!
    const writer = await e.elect(leader)
    for (let i = 0; i < 3; i++) {
      const value = `v${values++}`
      if ((await e.run(writer.append(bytes(value)))) !== undefined) acknowledged.push(value)
    }
    const dice = e.random.next()
    if (dice < 0.4 && latest.addresses.length < 6) {
      const { address } = await e.startNew(...latest.addresses.map(numberOf))
      const changing = e.change(leader, { add: address })
      // Now and then the leader dies in the middle of the change.
      if (e.random.next() < 0.3) {
        await e.world.advance(e.random.integer(40))
        e.crash(leader)
        changing.catch(() => {})
        await e.world.advance(10)
        await e.start(leader)
      } else if ((await changing).type === 'changed') changes++
    } else if (dice < 0.8 && latest.addresses.length > 2) {
      const others = latest.addresses.filter(each => each !== leader.address)
      const gone = others[e.random.integer(others.length)]!
      if ((await e.change(leader, { remove: gone })).type === 'changed') {
        changes++
        const process = e.process(numberOf(gone))
        if (process.runtime) e.crash(process)
      }
    } else {
      e.crash(leader)
      await e.world.advance(100)
      await e.start(leader)
    }
    await e.world.advance(2_000)
  }
  for (const member of e.latest.addresses) {
    const process = e.process(numberOf(member))
    if (!process.runtime) await e.start(process)
    await e.voting(process)
    await e.elect(process)
    const found = await e.texts(process)
    t.same(
      found.filter(value => acknowledged.includes(value)),
      acknowledged,
      `seed ${seed}, ${member}`,
    )
  }
  t.same(e.world.fatalities, [])
  return changes
}

const numberOf = (member: Address): number => Number(/\.(\d+):/.exec(member)![1])

t.test('changes among crashes: acknowledged entries stay, and all know one list', async t => {
  let changes = 0
  const tried = seeds(4, 12)
  for (const seed of tried) changes += await changesAmongCrashes(seed)
  t.ok(changes > 2.5 * tried.length, `${changes} changes`)
})
