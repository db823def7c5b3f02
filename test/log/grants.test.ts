// One member of an election, among others whose answers the test decides.

import t from 'tap'
import { Actor } from '../../src/actors/actor.ts'
import { pid } from '../../src/actors/pid.ts'
import { serve } from '../../src/actors/protocol.ts'
import { silentLogger } from '../../src/base/log.ts'
import {
  Election,
  ELECTION_ID,
  type ElectionOptions,
  LogElection,
} from '../../src/log/election/election.ts'
import { Grants, type LeaseResponse } from '../../src/log/election/lease.ts'
import { World } from '../../src/sim/world.ts'

const [A, B, C, STRANGER] = ['a:1', 'b:1', 'c:1', 's:1']

class Other extends Actor {
  answer: LeaseResponse = { type: 'held', leftMs: 1 }
  /** The times at which it was asked for the lease, and told to release it. */
  readonly asked: number[] = []
  readonly released: number[] = []
  readonly serves = [
    serve(LogElection, {
      lease: () => (this.asked.push(this.clock.now()), this.answer),
      release: () => void this.released.push(this.clock.now()),
    }),
  ]

  get member() {
    return this.ref(LogElection, pid(ELECTION_ID, B))
  }
}

/** The real member is B, the second of three. Messages take no time. */
function started(more: Partial<ElectionOptions> = {}) {
  const world = new World({ log: silentLogger, latencyMs: [0, 0] })
  const [a, c, stranger] = [A, C, STRANGER].map(address => {
    const other = new Other()
    world.start(address).spawn(other, ELECTION_ID)
    return other
  }) as [Other, Other, Other]
  const events: unknown[] = []
  const election = new Election({
    members: [A, B, C],
    about: 'b',
    leaseMs: 1_000,
    leads: about => void events.push(about),
    elected: () => void events.push('elected'),
    lost: () => void events.push('lost'),
    ...more,
  })
  world.start(B).spawn(election, ELECTION_ID)
  const lease = async (by: Other, candidate: string) => {
    await world.settle()
    const asked = by.member.ask('lease', { candidate, about: candidate, sure: true })
    await world.advance(1)
    return (await asked).type
  }
  return { world, election, events, a, c, stranger, lease }
}

const gaps = (times: readonly number[]): number[] => times.slice(1).map((ms, i) => ms - times[i]!)

t.test('a grant ends when a member gives it back, or its holder ends', async t => {
  const { world, events, a, c, stranger, lease } = started({ able: () => false })
  t.strictSame([await lease(stranger, 's'), await lease(a, 'a')], ['held', 'granted'])
  stranger.member.tell('release', { candidate: 'a' })
  c.member.tell('release', { candidate: 'c' })
  t.equal(await lease(c, 'c'), 'held')
  a.member.tell('release', { candidate: 'a' })
  t.strictSame([await lease(c, 'c'), await lease(c, 'c')], ['granted', 'granted'])
  world.crash(A)
  await world.advance(100)
  t.strictSame(
    events.splice(0),
    ['a', undefined, 'c'],
    'the end of a former holder changes nothing',
  )
  world.crash(C)
  await world.advance(100)
  t.strictSame([events, c.asked, world.fatalities], [[undefined], [], []])
})

t.test('a member does not contend while it grants, and forgets a silent leader', async t => {
  const { world, events, a, c, lease } = started()
  await lease(a, 'a')
  await world.advance(990)
  t.strictSame([c.asked, events], [[], ['a']])
  await world.advance(100)
  t.strictSame([c.asked.length, events[1]], [1, undefined])
})

t.test('a failed candidate releases its grants and backs off', async t => {
  const { world, a } = started({ leaseMs: 60_000 })
  await world.advance(4_000)
  t.strictSame(a.released, a.asked)
  for (const [i, gap] of gaps(a.asked).entries()) {
    const least = [80, 160][i] ?? 320
    t.ok(gap >= least && gap < 2 * least, `${gap} ms after ${i + 1} failures`)
  }
  t.ok(a.asked.length > 5)
})

t.test('a process that is no member never contends', async t => {
  const { world, a } = started({ members: [A, C] })
  await world.advance(3_000)
  t.strictSame(a.asked, [])
})

t.test('a leader renews four times a lease, and leads for nine tenths of the last', async t => {
  const { world, election, events, a, c } = started()
  a.answer = c.answer = { type: 'granted' }
  await world.advance(1_000)
  t.strictSame([gaps(a.asked).map(Math.round), events.includes('elected')], [[250, 250, 250], true])
  a.answer = c.answer = { type: 'held', leftMs: 1 }
  await world.clock.runUntil(a.asked.at(-1)! + 899)
  t.ok(election.leading)
  await world.advance(2)
  t.strictSame([election.leading, events.at(-1)], [false, 'lost'])
  const { length } = a.asked
  await world.advance(2_000)
  t.equal(a.asked.length, length)
})

t.test('a member that has granted to a sure candidate is fresh no more', async t => {
  const grants = new Grants(1_000, 0)
  grants.ask({ candidate: 'a', about: '', sure: true }, 1)
  t.strictSame([grants.release('b'), grants.release('a')], [false, true])
  t.strictSame(grants.ask({ candidate: 'b', about: '', sure: false }, 2), { type: 'granted' })
})
