// A peer's names and send queue, and when the queue is flushed.

import t from 'tap'
import { DEFAULT_LIMITS, type Limits } from '../../../src/actors/limits/limits.ts'
import { Peer } from '../../../src/actors/peers/peer.ts'
import { encode } from '../../../src/actors/wire/codec.ts'
import { decodeFrames, FRAME, type Frame } from '../../../src/actors/wire/frames.ts'
import { VirtualClock } from '../../../src/sim/virtual-clock.ts'

/** A peer with a channel that takes all, or nothing of what is sent after `buffered` is set. */
function connected(limits: Partial<Limits> = {}, outgoing = false) {
  const peer = new Peer(outgoing)
  const sent: Frame[][] = []
  const paused: boolean[] = []
  const buffered = { bytes: 0 }
  const clock = new VirtualClock()
  const all = { ...DEFAULT_LIMITS, ...limits }
  const channel = {
    remote: '192.0.2.1:4711',
    get bufferedBytes() {
      return buffered.bytes
    },
    send: (bytes: Uint8Array) => void sent.push(decodeFrames(bytes) as Frame[]),
    pause: (is: boolean) => void paused.push(is),
    close: () => {},
  }
  peer.attach(channel, { address: 'a:1', incarnation: 'i', limits: all, clock })
  peer.state = 'open'
  return { peer, sent, paused, buffered, clock, limits: all }
}

const greeting = (address: string) => ({
  address,
  incarnation: '',
  generation: 0,
  version: 2,
  features: [],
})
const link = (id: string): Frame => [FRAME.link, id]
/** A frame that takes so many bytes. */
const sized = (bytes: number): Frame => {
  const frame = (length: number): Frame => [FRAME.reply, 1, 'x'.repeat(length)]
  let length = bytes
  while (encode(frame(length)).length > bytes) length--
  return frame(length)
}

t.test('queued frames are sent in one message', t => {
  const { peer, sent, limits, buffered } = connected()
  t.ok(peer.enqueue(link('a'), limits) && peer.enqueue(link('b'), limits))
  buffered.bytes = 5
  t.equal(peer.queuedBytes, 5 + 2 * encode(link('a')).length)
  t.equal(peer.flush(limits), undefined)
  t.strictSame(sent, [[link('a'), link('b')]])
  t.equal(peer.queuedBytes, 5)
  t.equal(peer.flush(limits), undefined)
  t.equal(sent.length, 1, 'nothing is sent if there is nothing')
  t.end()
})

t.test('frames wait until the connection is open', t => {
  const { peer, sent, limits } = connected()
  for (const state of ['dialling', 'greeting', 'awaited'] as const) {
    peer.state = state
    t.ok(peer.enqueue(sized(70_000), limits))
    t.strictSame([peer.flush(limits), peer.flushEarly(limits)], [undefined, 0])
  }
  t.strictSame([sent.length, peer.queuedBytes], [0, 210_000])
  peer.state = 'open'
  t.equal(peer.flush(limits), undefined)
  t.equal(sent.flat().length, 3)
  peer.state = 'ended'
  t.ok(
    peer.enqueue(link('a'), limits),
    'a peer that has gone takes nothing, and that is no mistake',
  )
  t.equal(peer.queuedBytes, 0)
  t.end()
})

t.test('64 KiB are sent before the turn ends', t => {
  const { peer, sent, limits, buffered } = connected({ maxQueuedBytes: 100_000 })
  peer.enqueue(sized(65_535), limits)
  t.strictSame([peer.flushEarly(limits), sent.length], [0, 0])
  peer.enqueue([FRAME.ping], limits)
  t.equal(peer.flushEarly(limits), 65_537)
  t.strictSame([sent.length, peer.queuedBytes], [1, 0])
  peer.enqueue(sized(70_000), limits)
  buffered.bytes = 30_001
  t.equal(peer.flushEarly(limits), 0, 'not if the other side does not read')
  buffered.bytes = 30_000
  t.equal(peer.flushEarly(limits), 70_000)
  t.end()
})

t.test('an overflowing queue is reported until the peer is disconnected', t => {
  const made = connected({ maxQueuedBytes: 1_000, maxMessageBytes: 500 })
  const { peer, sent, limits, buffered } = made
  t.notOk(peer.enqueue(sized(496), limits), 'a single frame that is too large')
  t.equal(peer.flush(limits), undefined, 'is no reason to give it up')
  t.ok(peer.enqueue(sized(400), limits))
  buffered.bytes = 600
  t.equal(peer.flush(limits), undefined)
  t.equal(sent.length, 1)
  peer.enqueue(sized(400), limits)
  buffered.bytes = 601
  t.equal(peer.flush(limits), 'queue full')
  buffered.bytes = 0
  for (const _ of [1, 2]) peer.enqueue(sized(400), limits)
  t.ok(peer.enqueue(sized(8), limits), 'what does not fit is dropped')
  t.equal(peer.flushEarly(limits), 0)
  t.equal(peer.flush(limits), 'queue full', 'although less waits now')
  t.equal(sent.length, 1)
  t.end()
})

t.test('no frames are queued for a peer in dial backoff', t => {
  const { limits } = connected()
  const peer = new Peer(true).backOff()
  t.equal(peer.state, 'awaited')
  t.ok(peer.enqueue(link('a'), limits))
  t.equal(peer.queuedBytes, 0)
  t.equal(peer.flush(limits), 'the peer recently stopped reading, so it is not dialled yet')
  t.end()
})

t.test('a peer inherits the queue of another connection to the same process', t => {
  const [from, into] = [connected(), connected()]
  from.peer.addresses.add('b:1').add('b.example:1')
  into.peer.addresses.add('b:1')
  into.peer.enqueue(link('first'), into.limits)
  from.peer.enqueue(link('second'), from.limits)
  from.peer.asks.add(7)
  into.peer.asks.add(8)
  into.peer.inherit(from.peer)
  into.peer.flush(into.limits)
  t.strictSame(into.sent.flat(), [link('first'), link('second')])
  t.strictSame([...into.peer.addresses], ['b:1', 'b.example:1'])
  t.strictSame([[...into.peer.asks], [...from.peer.asks]], [[8, 7], []])
  t.equal(from.peer.queuedBytes, 0)

  const tight = { maxQueuedBytes: 10 }
  const [full, other] = [connected(tight), connected(tight)]
  full.peer.enqueue(sized(20), full.limits)
  other.peer.inherit(full.peer)
  t.equal(other.peer.flush(other.limits), 'queue full', 'with the reason for giving it up')
  t.end()
})

t.test('a peer is named by its greeting, by the address that was dialled, or by its socket', t => {
  const stranger = new Peer(false)
  t.strictSame([stranger.label, stranger.warningKey], ['unknown', 'unknown'])
  const { peer } = connected()
  t.strictSame([peer.label, peer.warningKey], ['192.0.2.1:4711', '192.0.2.1'])
  peer.addresses.add('alias:1')
  t.strictSame([peer.label, peer.warningKey], ['alias:1', 'alias'])
  peer.hello = greeting('b:1')
  t.strictSame([peer.label, peer.warningKey, peer.address], ['b:1', 'b:1', 'b:1'])
  const { peer: dialled } = connected({}, true)
  dialled.addresses.add('b:1')
  t.strictSame([dialled.label, dialled.warningKey], ['b:1', 'b:1'])
  t.end()
})

t.test('the actors of a peer have pids at its address', t => {
  const { peer } = connected()
  peer.hello = greeting('b:1')
  const ids = Array.from({ length: 600 }, (_, i) => `x${i}`)
  for (const _ of [1, 2]) {
    t.strictSame(
      ids.map(id => peer.sender(id)),
      ids.map(id => `${id}@b:1`),
    )
  }
  t.end()
})

t.test('each of four conditions pauses reading', t => {
  const { peer, paused, clock } = connected()
  const reasons: readonly ((is: boolean) => void)[] = [
    is => (peer.allPaused = is),
    is => (peer.unreadBytes = is ? 65_537 : 65_536),
    is => (peer.throttle = is ? clock.delay(1, () => {}) : undefined),
    is => peer.load.pause(is),
  ]
  for (const reason of reasons) {
    reason(true)
    peer.applyPause()
    peer.applyPause()
    t.strictSame([peer.paused, paused.splice(0)], [true, [true]])
    reason(false)
    peer.applyPause()
    t.strictSame([peer.paused, paused.splice(0)], [false, [false]])
  }
  t.end()
})

t.test('any message from a peer cancels its probe', async t => {
  const { peer, clock } = connected()
  let lives = 0
  const doubt = () => {
    peer.hasReceived = false
    peer.probeTimer = clock.delay(10, () => t.fail('it was heard'))
    peer.onAlive = () => lives++
  }
  doubt()
  peer.markReceived()
  t.strictSame([peer.hasReceived, peer.probeTimer, lives, clock.pending], [true, undefined, 1, 0])
  peer.markReceived()
  t.equal(lives, 1)
  peer.onAlive = () => t.fail('nobody doubts it')
  peer.markReceived()
  doubt()
  peer.handshakeTimer = clock.delay(10, () => t.fail('cancelled'))
  peer.throttle = clock.delay(10, () => t.fail('cancelled'))
  peer.cancelTimers()
  t.equal(clock.pending, 0)
})
