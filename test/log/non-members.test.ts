// A replica's access rules for members, joining processes and non-members.

import t from 'tap'
import { Actor } from '../../src/actors/actor.ts'
import { pid } from '../../src/actors/pid.ts'
import type { Entries, Protocol, Ref } from '../../src/actors/protocol.ts'
import type { Runtime } from '../../src/actors/runtime/runtime.ts'
import { LogService, REPLICA_ID } from '../../src/log/log.ts'
import { LocalReplica } from '../../src/log/replica/local.ts'
import { type LearnedAction, LogReplica, type Position } from '../../src/messages/log.ts'
import { address, bytes, Ensemble } from './ensemble.ts'

/** Speaks to others, and serves nobody. */
class Speaker extends Actor {
  readonly serves = []

  to<E extends Entries>(protocol: Protocol<E>, id: string, n: number): Ref<E> {
    return this.ref(protocol, pid(id, address(n)))
  }
}

function speaker(runtime: Runtime): Speaker {
  const actor = new Speaker()
  runtime.spawn(actor)
  return actor
}

/** Three members whose log has an entry at position 1. */
async function running(): Promise<Ensemble> {
  const e = new Ensemble(3)
  await e.start()
  await e.voting()
  await e.append(await e.elect(0), 'a')
  await e.world.advance(500)
  return e
}

const learned = (position: Position, text: string): LearnedAction => ({
  position,
  promised: 9,
  performed: { proposal: 9, learned: true, value: { type: 'APPEND', bytes: bytes(text) as never } },
})

t.test('a non-member can neither read from nor write to a replica', async t => {
  const e = await running()
  const before = [...e.members[0]!.disk.records]
  const replica = speaker(e.world.start(address(9))).to(LogReplica, REPLICA_ID, 1)
  const write = { proposal: 99, position: 2, values: [{ type: 'NOP' as const }] }
  t.strictSame(await e.run(replica.ask('promise', { proposal: 99 })), { type: 'ignored' })
  t.strictSame(await e.run(replica.ask('write', write)), { type: 'ignored', position: 2 })
  t.strictSame(await e.run(replica.ask('fetch', { from: 0 })), { actions: [] })
  t.match(await e.run(replica.ask('settled', { below: 2 })), { settled: false })
  const known = { status: 'RECOVERING', stranger: true }
  t.strictSame(await e.run(replica.ask('recover', {})), known)
  replica.tell('learned', { action: learned(2, 'false') })
  replica.tell('chosen', { proposal: 99, from: 2, to: 3 })
  const asked = e.world.network.keep(({ message }) => message === 'log.replica/recover')
  for (let i = 0; i < 100; i++) replica.tell('chosen', { proposal: 99, from: 2, to: 3 })
  await e.world.advance(500)
  t.ok(asked.count <= 2, 'others are asked now and then, not each time, whether it is a member')
  await e.world.advance(5_000)
  t.strictSame(e.members[0]!.disk.records, before, 'nothing was written')
  t.strictSame(await e.read(0), ['1 a'])
})

t.test('a process that is to become a member is shown the log, and may not vote', async t => {
  const e = await running()
  const guest = speaker(e.world.start(address(4))).to(LogReplica, REPLICA_ID, 1)
  const shown = async () => (await e.run(guest.ask('fetch', { from: 1 }))).actions.length
  t.equal(await shown(), 0)
  // It does not serve a log yet, so the change is refused; but now it is expected.
  await e.run(e.members[0]!.service!.ask('change', { add: address(4) }, { timeoutMs: 60_000 }))
  t.equal(await shown(), 1)
  const texts = Array.from({ length: 30 }, (_, i) => `${i}`)
  await e.append(await e.elect(0), ...texts)
  const { actions } = await e.run(guest.ask('fetch', { from: 2 }))
  const positions = actions.map(({ position }) => position)
  t.strictSame(
    positions,
    texts.map((_, i) => i + 2),
    'each position once',
  )
  t.strictSame(await e.run(guest.ask('promise', { proposal: 99 })), { type: 'ignored' })
  const another = speaker(e.world.start(address(5))).to(LogReplica, REPLICA_ID, 1)
  t.strictSame(await e.run(another.ask('fetch', { from: 1 })), { actions: [] })
})

t.test('internal requests of the log are refused to other processes', async t => {
  const e = await running()
  for (const runtime of [e.members[1]!.runtime!, e.world.start(address(9))]) {
    const from = speaker(runtime)
    const replica = from.to(LocalReplica, REPLICA_ID, 1)
    await t.rejects(e.run(replica.ask('state', {})), { code: 'REFUSED' })
    await t.rejects(e.run(replica.ask('become', { status: 'EMPTY' })), { code: 'REFUSED' })
    const log = from.to(LogService, 'log(1)', 1)
    await t.rejects(e.run(log.ask('members', {})), { code: 'REFUSED' })
    await t.rejects(e.run(log.ask('start', {})), { code: 'REFUSED' })
  }
  t.ok(e.members[0]!.log!.recovered)
  t.strictSame(await e.read(0), ['1 a'])
})
