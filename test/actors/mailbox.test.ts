// The queue of an actor's events: their order, and what is left after each way to take some out.

import { deepEqual } from 'node:assert/strict'
import t from 'tap'
import {
  type ActorEvent,
  Mailbox,
  type OrderedEvent,
  type Request,
} from '../../src/actors/mailbox.ts'
import { pid } from '../../src/actors/pid.ts'
import fc from '../properties.ts'

const exited = (id: string): OrderedEvent => ({
  type: 'exited',
  pid: pid(id, 'h:1'),
  why: 'ended',
})
const call = (name: string): OrderedEvent => ({ type: 'dispatch', name, run: () => {} })
const request = (path: string, isUrgent = false): Request => ({
  type: 'http',
  request: {
    method: 'GET',
    path,
    query: new URLSearchParams(),
    headers: {},
    body: new Uint8Array(),
  },
  handler: () => ({ status: 200 }),
  respond: () => {},
  isUrgent,
})

t.test('events are dequeued in order, at any queue length', t => {
  // Long runs, since a long queue gives space back while it is used.
  const step = fc.record({
    way: fc.constantFrom('push', 'push', 'shift', 'drain'),
    count: fc.oneof(fc.nat(3), fc.nat(3_000)),
  })
  fc.assert(
    fc.property(fc.array(step, { maxLength: 12 }), steps => {
      // Two of them, as emptied mailboxes leave memory to others.
      for (const mailbox of [new Mailbox(), new Mailbox()]) {
        const expected: OrderedEvent[] = []
        for (const { way, count } of steps) {
          if (way === 'drain') deepEqual(mailbox.drain(), expected.splice(0))
          for (let i = 0; i < count; i++) {
            const event = call(`${i}`)
            if (way === 'push') mailbox.push(event)
            if (way === 'push') expected.push(event)
            if (way === 'shift' && mailbox.shift() !== expected.shift()) throw new Error('order')
          }
          deepEqual([mailbox.length, mailbox.peek().length], [expected.length, expected.length])
        }
        deepEqual(mailbox.peek(), expected)
      }
    }),
    { numRuns: 60 },
  )
  t.end()
})

t.test('requests have queues of their own, and urgent ones come first', t => {
  const mailbox = new Mailbox()
  const [a, b, now, soon] = [
    request('/a'),
    request('/b'),
    request('/now', true),
    request('/soon', true),
  ]
  const event = call('event')
  t.equal(mailbox.shiftRequest(), undefined)
  for (const each of [a, now, b, soon]) mailbox.pushRequest(each)
  mailbox.push(event)
  t.equal(mailbox.length, 1, 'they are no events')
  t.strictSame(mailbox.peek(), [now, soon, a, b, event])
  t.strictSame(
    (['http', 'dispatch', 'message'] as const).map(type => mailbox.count(type)),
    [4, 1, 0],
  )
  t.equal(mailbox.shiftRequest(), now)
  t.equal(mailbox.shiftRequest(), soon)
  t.equal(mailbox.shiftRequest(), a)
  t.strictSame(mailbox.drain(), [b, event])
  t.strictSame([mailbox.drain(), mailbox.length, mailbox.shiftRequest()], [[], 0, undefined])
  mailbox.pushRequest(a)
  t.strictSame(mailbox.peek(), [a])
  t.end()
})

t.test('withdrawExited removes only the exited event of that actor', t => {
  const mailbox = new Mailbox()
  const events: ActorEvent[] = [exited('x'), call('one'), exited('y'), exited('x'), call('two')]
  for (const event of events) mailbox.push(event as OrderedEvent)
  const asked = request('/a')
  mailbox.pushRequest(asked)
  mailbox.withdrawExited(pid('x', 'h:1'))
  t.strictSame(mailbox.peek(), [asked, events[1], events[2], events[4]])
  mailbox.withdrawExited(pid('nobody', 'h:1'))
  t.strictSame(
    [mailbox.shift(), mailbox.shift(), mailbox.shift()],
    [events[1], events[2], events[4]],
  )
  t.equal(mailbox.shift(), undefined)
  t.end()
})
