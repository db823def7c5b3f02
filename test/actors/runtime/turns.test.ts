// The scheduling loop: order of work, yielding to sockets, and flushing. Actors and connections are
// fakes.

import { equal } from 'node:assert/strict'
import t from 'tap'
import type { Peers } from '../../../src/actors/peers/peers.ts'
import type { Cell } from '../../../src/actors/runtime/cell.ts'
import { Turns } from '../../../src/actors/runtime/turns.ts'

function started() {
  const time = { nowMs: 1_000 }
  const due: { run: () => void; letOthers: boolean }[] = []
  const steps: string[] = []
  const state = { isPaused: false, onRead: (): void => {} }
  const inbox = {
    unread: 0,
    next: () => {
      if (inbox.unread === 0) return
      inbox.unread--
      steps.push('read')
      state.onRead()
      turns.delivered()
    },
  }
  const sending = {
    sentEarlyBytes: 0,
    flush: () => {
      sending.sentEarlyBytes = 0
      steps.push('send')
    },
  }
  const backlog = { paused: 0, events: 0, resumeDrained: () => steps.push('review') }
  const pause = (isPaused: boolean) => (state.isPaused = isPaused)
  const clock = {
    now: () => time.nowMs,
    wall: () => time.nowMs + 50,
    delay: () => ({ cancel: () => {} }),
    soon: (run: () => void, letOthers = false) => void due.push({ run, letOthers }),
  }
  const turns: Turns = new Turns(clock, { inbox, sending, backlog, pause } as unknown as Peers)

  /** An actor with so many events. `work` returns true if it leaves continuations. */
  const actor = (name: string, events: number, work: () => unknown = () => false) => {
    const cell = {
      mailbox: { length: events },
      queued: false,
      turn: () => (cell.mailbox.length--, steps.push(name), work() === true),
      serveRequest: () => (steps.push(`request ${name}`), work() === true),
      served: () => {},
    }
    if (events > 0) turns.runnable(cell as unknown as Cell)
    return cell as typeof cell & Cell
  }
  /** The steps since the last look, with `×` and a count for those in a row. */
  const seen = (): string => {
    const runs: [string, number][] = []
    for (const step of steps.splice(0)) {
      if (runs.at(-1)?.[0] === step) runs.at(-1)![1]++
      else runs.push([step, 1])
    }
    return runs.map(([step, count]) => (count > 1 ? `${step}×${count}` : step)).join(' ')
  }
  /** Runs what is due, at most so many times. `|` stands where sockets had their turn. */
  const run = (most = 200): string => {
    for (let i = 0; i < most && due.length > 0; i++) {
      equal(due.length, 1, 'one run is scheduled at a time')
      const next = due.shift()!
      if (next.letOthers) steps.push('|')
      next.run()
    }
    return seen()
  }
  return { time, turns, inbox, sending, backlog, state, actor, seen, run }
}

t.test(
  'HTTP requests come first, then each actor’s queued events, then unread messages',
  async t => {
    const { turns, actor, inbox, run } = started()
    let more = 1
    const a = actor('a', 2, () => void (a.mailbox.length += Math.max(0, more--)))
    const b = actor('b', 1)
    inbox.unread = 2
    turns.requested(b)
    t.ok(a.queued)
    t.equal(run(), 'request b a×2 b a read×2 send')
    t.strictSame([a.queued, b.queued], [false, false])
    turns.requested(b)
    t.equal(run(), '| request b send')
  },
)

t.test('a message is read immediately, unless continuations or sockets must run first', async t => {
  const { time, turns, actor, inbox, state, seen, run } = started()
  const arrive = (): string => (inbox.unread++, turns.arrived(), seen())
  state.onRead = () => void actor('a', 1)
  t.strictSame([arrive(), run()], ['read a send', ''])
  state.onRead = () => void actor('waits', 2, () => true)
  t.strictSame([arrive(), arrive()], ['read waits', ''])
  state.onRead = () => (time.nowMs += 5)
  t.equal(run(), 'waits read send')
  t.strictSame([arrive(), run()], ['', '| read send'])
  actor('late', 1)
  turns.delivered()
  t.strictSame([seen(), run()], ['', '| late send'])
  t.strictSame([turns.nowMs, turns.startMs()], [10, 1_050])
})

t.test('delivered events wait for a run, and for the continuations of the last turn', async t => {
  const { time, turns, actor, inbox, seen, run } = started()
  actor('idle', 1, () => (time.nowMs += 5))
  turns.delivered()
  t.equal(seen(), '')
  t.equal(run(), 'idle send')
  actor('a', 2, () => true)
  inbox.unread = 1
  t.equal(run(1), '| a read')
})

t.test('a slice ends by its events, by its time, or by the bytes that it has sent', async t => {
  const events = started()
  events.actor('a', 2_500)
  t.equal(events.run(), 'a×2000 send | a×500 send')
  const slow = started()
  slow.actor('a', 20, () => (slow.time.nowMs += 1))
  t.equal(slow.run(), 'a×16 send | a×4 send')
  const much = started()
  much.actor('a', 40, () => (much.sending.sentEarlyBytes += 32 * 1024))
  much.inbox.unread = 2
  t.equal(much.run(), 'a×32 send | a×8 read×2 send')
})

t.test('each slice reads one message, however busy the local actors are', async t => {
  const { actor, inbox, run } = started()
  actor('a', 6_500)
  inbox.unread = 3
  t.equal(run(), 'a×2000 send | a×2000 read send | a×2000 read send | a×500 read send')
})

t.test(
  'outgoing messages are held for continuations and unread messages, up to a limit',
  async t => {
    const chain = started()
    chain.actor('a', 40, () => true)
    t.equal(chain.run(), 'a×33 send a×7 send')
    const readings = (events: number): string => {
      const { time, turns, actor, inbox, state, run } = started()
      state.onRead = () => {
        let left = events
        actor('a', events, () => (time.nowMs += --left === 0 ? 5 : 0))
      }
      inbox.unread = 7
      turns.wake()
      return run()
        .replaceAll(/read a(×\d+)?/g, 'r')
        .replaceAll(' |', '')
    }
    t.equal(readings(1), 'r r r r r send r r send')
    t.equal(readings(128), 'r r send r r send r r send r send')
  },
)

t.test('requests that have used up their share go on in the next slice', async t => {
  const { time, turns, actor, run } = started()
  const cell = actor('a', 0, () => (time.nowMs += 2))
  for (let i = 0; i < 3; i++) turns.requested(cell)
  t.equal(run(), '| request a×2 send | request a send')
})

t.test('reading pauses above 50,000 local events, and resumes below 10,000', async t => {
  const pausedAt = (...counts: number[]): boolean => {
    const { actor, backlog, inbox, state, run } = started()
    actor('first', 10_002, () => true)
    for (const count of counts) actor('a', count)
    backlog.events = 105
    inbox.unread = 5
    run(1)
    return state.isPaused
  }
  t.strictSame([pausedAt(40_000, 99), pausedAt(40_000, 100)], [false, true])
  const { actor, state, run } = started()
  const cell = actor('a', 50_002, () => true)
  const leaving = (events: number): boolean => {
    cell.mailbox.length = events + 1
    run(1)
    return state.isPaused
  }
  t.strictSame([50_001, 10_000, 9_999, 50_000].map(leaving), [true, true, false, false])
})

t.test('thousands of actors are served in their order, and paused peers are reviewed', async t => {
  const { actor, backlog, run } = started()
  const order: number[] = []
  for (let i = 0; i < 3_000; i++) actor('a', 1, () => order.push(i))
  backlog.paused = 1
  t.equal(run(), 'a×2000 send review | a×1000 send review')
  t.ok(order.every((at, i) => at === i))
})
