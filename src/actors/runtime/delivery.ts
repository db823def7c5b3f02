// Delivers messages and responses to mailboxes, from local actors and from other processes.

import * as v from 'valibot'
import { formatBytes } from '../../base/bytes.ts'
import { describeIssue } from '../../base/checked.ts'
import type { Logger } from '../../base/log.ts'
import type { Clock, Timer } from '../clock.ts'
import type { RateLimitedWarnings } from '../limits/rate-limited-warnings.ts'
import type { Reply } from '../mailbox.ts'
import type { Peer } from '../peers/peer.ts'
import type { Peers } from '../peers/peers.ts'
import type { Address, Pid } from '../pid.ts'
import {
  AskError,
  type AskFailure,
  type Entries,
  type Protocol,
  type Ref,
  type Refs,
} from '../protocol.ts'
import { decode, encode } from '../wire/codec.ts'
import { type ActorFrame, FRAME } from '../wire/frames.ts'
import type { Cell } from './cell.ts'
import type { Links, LinksOptions } from './links.ts'
import { ManyRefs } from './many.ts'
import { makeRef, NOBODY, type RefHost, type Target } from './refs.ts'

export interface DeliveryOptions extends LinksOptions {
  readonly clock: Clock
  readonly log: Logger
  readonly warnings: RateLimitedWarnings
  readonly isolate: boolean
  readonly links: Links
}

interface RemoteRequest {
  readonly reply: Reply
  readonly response: v.GenericSchema
}

export class Delivery implements RefHost {
  readonly #o: DeliveryOptions
  readonly #isolate: boolean
  readonly #requests = new Map<number, RemoteRequest>()
  #nextAsk = 1
  /** The actor that got the last message from another process. */
  #lastReceiver: Cell | undefined
  /** How many messages were dropped because their body did not fit the protocol. */
  malformed = 0
  /** How many messages were dropped because they were larger than `maxMessageBytes`. */
  oversized = 0
  /** How many messages were dropped because no actor has that id, or the actor does not know the message. */
  unknown = 0

  constructor(options: DeliveryOptions) {
    this.#o = options
    this.#isolate = options.isolate
  }

  /** Number of pending requests to other processes. */
  get questions(): number {
    return this.#requests.size
  }

  ref<E extends Entries>(definition: Protocol<E>, to: Pid, from: Cell | undefined): Ref<E> {
    return makeRef(this, this.#o.address, definition, to, from)
  }

  refs<E extends Entries>(
    definition: Protocol<E>,
    to: readonly Pid[],
    from: Cell | undefined,
  ): Refs<E> {
    return new ManyRefs(this, this.#o.address, definition, to, from)
  }

  get peers(): Peers {
    return this.#o.peers
  }

  wake(): void {
    this.#o.wake()
  }

  waiting(from: Cell | undefined): Pending {
    return new Pending(from)
  }

  asked(peer: Peer, reply: Reply, response: v.GenericSchema): number {
    const number = this.#nextAsk++
    this.#requests.set(number, { reply, response })
    peer.asks.add(number)
    return number
  }

  forget(number: number, address: Address): void {
    this.#requests.delete(number)
    this.#o.peers.find(address)?.asks.delete(number)
  }

  /** Returns a promise that settles like `promise`, but in a turn of the actor; never if the actor has ended. */
  resume<T>(cell: Cell, promise: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      promise.then(
        value => cell.enqueue({ type: 'resume', run: () => resolve(value) }),
        error => cell.enqueue({ type: 'resume', run: () => reject(error) }),
      )
    })
  }

  received(peer: Peer, frame: ActorFrame): void {
    switch (frame[0]) {
      case FRAME.tell:
        return this.#incoming(peer, frame[1], frame[2], frame[3], frame[4], undefined)
      case FRAME.ask: {
        const number = frame[5]
        return this.#incoming(peer, frame[1], frame[2], frame[3], frame[4], {
          answer: value => this.#respond(peer, [FRAME.reply, number, value]),
          fail: (code, text) => this.#respond(peer, [FRAME.fail, number, code, text]),
        })
      }
      case FRAME.reply:
        return this.#answered(peer, frame[1], frame[2])
      case FRAME.fail: {
        const asked = this.#take(peer, frame[1])
        asked?.reply.fail(failureOf(frame[2]), frame[3])
        return
      }
      case FRAME.link:
        return this.#o.links.watched(peer, frame[1])
      case FRAME.unlink:
        return this.#o.links.unwatched(peer, frame[1])
      case FRAME.exited:
        return this.#o.links.exited(peer, frame[1], frame[2])
    }
  }

  /** Fails all requests to a disconnected process. It may have handled some of them. */
  lost(peer: Peer, reason: string): void {
    for (const number of peer.asks) {
      const asked = this.#requests.get(number)
      this.#requests.delete(number)
      asked?.reply.fail('DISCONNECTED', `no connection to ${peer.label}: ${reason}`)
    }
    peer.asks.clear()
  }

  limit(
    pending: Pending,
    asker: Cell | undefined,
    timeoutMs: number,
    description: string,
    forget: (() => void) | undefined,
  ): void {
    if (pending.done) return
    const expire = (): void => {
      forget?.()
      pending.fail('TIMEOUT', `no response within ${timeoutMs} ms: ${description}`)
    }
    const { clock } = this.#o
    const fired = (done: () => void) => () => {
      done()
      expire()
    }
    pending.timer = asker
      ? asker.addTimer(done => clock.delay(timeoutMs, fired(done)))
      : clock.delay(timeoutMs, expire)
  }

  /** Warns that an oversized message was dropped. The connection stays open for other actors. */
  tooLarge(peer: Peer, name: string): string {
    const text = `message larger than ${formatBytes(this.#o.peers.limits.maxMessageBytes)}, dropped`
    this.oversized++
    this.#o.warnings.warn(peer.label, { message: name }, text)
    return text
  }

  #respond(
    peer: Peer,
    frame: Extract<ActorFrame, { 0: typeof FRAME.reply | typeof FRAME.fail }>,
  ): void {
    const { sending } = this.#o.peers
    if (!sending.send(peer, frame)) {
      const text = this.tooLarge(peer, 'a response')
      sending.send(peer, [FRAME.fail, frame[1], 'FAILED', `response: ${text}`])
    }
    this.#o.wake()
  }

  local(target: Target, name: string, body: unknown, from: Pid, reply: Reply | undefined): void {
    const { id } = target
    // The actor found last is right as long as it lives, since an id belongs to one actor at a time.
    if (!target.cell || target.cell.ended) {
      target.cell = this.#o.cell(id)
      target.served = undefined
    }
    const { cell } = target
    if (!cell) return this.#noSuchActor(id, name, reply, from)
    if (!target.served || target.name !== name) {
      target.served = cell.handler(name)
      target.name = name
    }
    if (!target.served) return this.#refused(id, name, reply, from)
    const { served } = target
    const charge = undefined
    if (!this.#isolate) {
      return cell.enqueue({ type: 'message', served, body, from, reply, charge })
    }
    const { entry } = served
    cell.enqueue({
      type: 'message',
      served,
      body: copy(entry.request, body),
      from,
      reply: reply && {
        answer: value => reply.answer(entry.kind === 'call' ? copy(entry.response, value) : value),
        fail: (code, text) => reply.fail(code, text),
      },
      charge,
    })
  }

  #incoming(
    peer: Peer,
    id: string,
    fromId: string,
    name: string,
    body: unknown,
    reply: Reply | undefined,
  ): void {
    // Messages often come in a row for one actor. Comparing two short ids is faster than looking one up.
    const last = this.#lastReceiver
    const cell = last?.id === id && !last.ended ? last : this.#o.cell(id)
    this.#lastReceiver = cell
    if (!cell) return this.#noSuchActor(id, name, reply, peer)
    const served = cell.handler(name)
    if (!served || served.local) return this.#refused(id, name, reply, peer)
    const checked = v.safeParse(served.entry.request, body)
    if (!checked.success) {
      this.malformed++
      const issue = describeIssue(checked.issues)
      this.#warn(peer, { to: id, message: name, issue }, 'malformed message dropped')
      reply?.fail('REFUSED', `${name}: ${issue}`)
      return
    }
    const from = fromId === '' ? NOBODY : peer.sender(fromId)
    const charge = peer.charge!
    charge.add()
    cell.enqueue({
      type: 'message',
      served,
      body: checked.output,
      from,
      reply,
      charge,
    })
  }

  #noSuchActor(id: string, name: string, reply: Reply | undefined, from: Peer | Pid): void {
    this.unknown++
    this.#warn(from, { to: id, message: name }, 'message for an actor that is not here, dropped')
    reply?.fail('NO_SUCH_ACTOR', `there is no actor ${id}@${this.#o.address}`)
  }

  #refused(id: string, name: string, reply: Reply | undefined, from: Peer | Pid): void {
    this.unknown++
    this.#warn(from, { to: id, message: name }, 'dropped message that its actor does not handle')
    reply?.fail('REFUSED', `${id} does not handle the message ${name}`)
  }

  /** Logs a rate-limited warning for a remote sender, and a debug line for a local one. */
  #warn(from: Peer | Pid, fields: object, text: string): void {
    if (typeof from === 'string') this.#o.log.debug({ from, ...fields }, text)
    else this.#o.warnings.warn(from.label, fields, text)
  }

  #answered(peer: Peer, number: number, body: unknown): void {
    const asked = this.#take(peer, number)
    if (!asked) return
    const checked = v.safeParse(asked.response, body)
    if (checked.success) asked.reply.answer(checked.output)
    else asked.reply.fail('FAILED', `invalid response: ${describeIssue(checked.issues)}`)
  }

  /** Removes the request that `peer` answers; undefined if it was not sent to that peer. */
  #take(peer: Peer, number: number): RemoteRequest | undefined {
    if (!peer.asks.delete(number)) return undefined
    const asked = this.#requests.get(number)
    this.#requests.delete(number)
    return asked
  }
}

/** A pending request. It settles at most once, and for an actor only in one of its turns. */
class Pending implements Reply {
  readonly promise: Promise<unknown>
  timer: Timer | undefined
  #resolve!: (value: unknown) => void
  #reject!: (error: AskError) => void
  readonly #asker: Cell | undefined
  #done = false

  constructor(asker: Cell | undefined) {
    this.#asker = asker
    this.promise = new Promise((resolve, reject) => {
      this.#resolve = resolve
      this.#reject = reject
    })
  }

  /** Whether the response has arrived. For an actor, the promise settles in a later turn. */
  get done(): boolean {
    return this.#done
  }

  answer(value: unknown): void {
    this.#settle(() => this.#resolve(value))
  }

  fail(code: AskFailure, text: string): void {
    if (this.#done) return
    // Of two concurrent requests, the second may fail while the first is awaited. Node must not
    // treat that as an unhandled rejection.
    this.promise.catch(() => {})
    this.#settle(() => this.#reject(new AskError(code, text)))
  }

  #settle(run: () => void): void {
    if (this.#done) return
    this.#done = true
    this.timer?.cancel()
    if (this.#asker) this.#asker.enqueue({ type: 'resume', run })
    else run()
  }
}

/** A peer may report only these two codes; any other becomes `FAILED`. */
function failureOf(code: string): AskFailure {
  return code === 'NO_SUCH_ACTOR' || code === 'REFUSED' ? code : 'FAILED'
}

/** The value as it would arrive in another process: a copy, with only what the schema lets through. */
function copy(schema: v.GenericSchema, value: unknown): unknown {
  return v.parse(schema, decode(encode(value)))
}
