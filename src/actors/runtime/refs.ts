// The typed addresses (`Ref`) that actors use: a class for actors of the same process, one for those of others.

import * as v from 'valibot'
import type { Reply, Served } from '../mailbox.ts'
import type { Peer } from '../peers/peer.ts'
import type { Peers } from '../peers/peers.ts'
import { type Address, addressOf, idOf, type Pid } from '../pid.ts'
import type { Entries, Envelope, Protocol, Ref } from '../protocol.ts'
import { encodeHead, FRAME } from '../wire/frames.ts'
import type { Cell } from './cell.ts'

/** The sender of messages that code outside of any actor sends. */
export const NOBODY = '' as Pid

/** The receiver of a local reference. It remembers the actor and the handler that were found last. */
export interface Target {
  readonly id: string
  cell: Cell | undefined
  name: string
  served: Served | undefined
}

/** A pending request. */
export interface Waiting extends Reply {
  readonly promise: Promise<unknown>
}

/** The runtime, as a reference sees it. */
export interface RefHost {
  readonly peers: Peers
  local(target: Target, name: string, body: unknown, from: Pid, reply: Reply | undefined): void
  waiting(from: Cell | undefined): Waiting
  /** Registers a request to another process, and returns its number. */
  asked(peer: Peer, reply: Reply, response: v.GenericSchema): number
  forget(number: number, address: Address): void
  /** Reports that a message to `peer` is too large to be sent. Returns the text for the sender's `AskError`. */
  tooLarge(peer: Peer, name: string): string
  limit(
    waiting: Waiting,
    asker: Cell | undefined,
    timeoutMs: number,
    description: string,
    forget: (() => void) | undefined,
  ): void
  /** Schedules the sending of queued messages. */
  wake(): void
}

type Kind = typeof FRAME.tell | typeof FRAME.ask
type Options = { readonly timeoutMs?: number } | undefined
type Heads<E> = Map<keyof E, Uint8Array>

/** The address of an actor of this process. */
export class LocalRef<E extends Entries> implements Target {
  readonly pid: Pid
  readonly id: string
  cell: Cell | undefined = undefined
  name = ''
  served: Served | undefined = undefined
  readonly #wire: Readonly<Record<keyof E, string>>
  readonly #from: Cell | undefined
  readonly #host: RefHost

  constructor(host: RefHost, { wire }: Protocol<E>, to: Pid, from: Cell | undefined) {
    this.pid = to
    this.id = idOf(to)
    this.#wire = wire
    this.#from = from
    this.#host = host
  }

  tell(name: keyof E, message: unknown): void {
    const from = this.#from
    if (from?.ended) return
    this.#host.local(this, this.#wire[name], message, from?.pid ?? NOBODY, undefined)
  }

  ask(name: keyof E, request: unknown, options: Options): Promise<unknown> {
    const from = this.#from
    const waiting = this.#host.waiting(from)
    if (from?.ended) return waiting.promise
    this.#host.local(this, this.#wire[name], request, from?.pid ?? NOBODY, waiting)
    if (options?.timeoutMs !== undefined) {
      const description = `${String(name)} to ${this.pid}`
      this.#host.limit(waiting, from, options.timeoutMs, description, undefined)
    }
    return waiting.promise
  }

  /** From now on only the other actor can answer. What the forwarding handler returns is ignored. */
  forward(envelope: Envelope, name: keyof E, body: unknown): void {
    const from = this.#from
    if (from?.ended) return
    this.#host.local(this, this.#wire[name], body, envelope.from, from?.handOver(envelope))
  }
}

/** The address of an actor of another process. */
export class RemoteRef<E extends Entries> {
  readonly pid: Pid
  readonly #definition: Protocol<E>
  readonly #address: Address
  readonly #id: string
  readonly #from: Cell | undefined
  readonly #host: RefHost
  /** The peer of the last message. It is used until it has ended; then it is looked up again. */
  #peer: Peer | undefined
  /**
   * The encoded head of the last message, reused because messages of one name often come in a row.
   */
  #head: Uint8Array | undefined
  #headKind: Kind | undefined
  #headName: keyof E | undefined
  /** All encoded heads. Created once there are two. */
  #heads: { readonly tells: Heads<E>; readonly asks: Heads<E> } | undefined

  constructor(host: RefHost, definition: Protocol<E>, to: Pid, from: Cell | undefined) {
    this.pid = to
    this.#definition = definition
    this.#address = addressOf(to)
    this.#id = idOf(to)
    this.#from = from
    this.#host = host
  }

  tell(name: keyof E, message: unknown): void {
    if (this.#from?.ended) return
    this.#tell(name, message)
  }

  ask(name: keyof E, request: unknown, options: Options): Promise<unknown> {
    const from = this.#from
    const host = this.#host
    const waiting = host.waiting(from)
    if (from?.ended) return waiting.promise
    const number = this.#ask(name, request, waiting)
    if (options?.timeoutMs !== undefined) {
      const description = `${String(name)} to ${this.pid}`
      const forget = (): void => host.forget(number, this.#address)
      host.limit(waiting, from, options.timeoutMs, description, forget)
    }
    return waiting.promise
  }

  forward(envelope: Envelope, name: keyof E, body: unknown): void {
    if (this.#from?.ended) return
    const reply = this.#from?.handOver(envelope)
    if (reply) this.#ask(name, body, reply)
    else this.#tell(name, body)
  }

  #tell(name: keyof E, message: unknown): void {
    const peer = this.#currentPeer()
    if (!this.#enqueue(peer, FRAME.tell, name, message, undefined)) {
      this.#host.tooLarge(peer, String(name))
    }
  }

  #ask(name: keyof E, request: unknown, reply: Reply): number {
    const host = this.#host
    const peer = this.#currentPeer()
    const entry = this.#definition.entries[name]!
    const response = entry.kind === 'call' ? entry.response : v.never()
    const number = host.asked(peer, reply, response)
    let queued = false
    try {
      queued = this.#enqueue(peer, FRAME.ask, name, request, number)
    } finally {
      if (!queued) host.forget(number, this.#address)
    }
    if (!queued) reply.fail('REFUSED', host.tooLarge(peer, String(name)))
    return number
  }

  #currentPeer(): Peer {
    let peer = this.#peer
    if (peer === undefined || peer.state === 'ended') {
      peer = this.#peer = this.#host.peers.at(this.#address)
    }
    return peer
  }

  /** Queues a message. Returns false if it is too large to be sent. */
  #enqueue(
    peer: Peer,
    kind: Kind,
    name: keyof E,
    body: unknown,
    number: number | undefined,
  ): boolean {
    if (this.#headName !== name || this.#headKind !== kind) this.#prepareHead(kind, name)
    const { peers } = this.#host
    if (!peer.enqueueParts(this.#head!, body, number, peers.limits)) return false
    peers.sending.queued(peer)
    this.#host.wake()
    return true
  }

  #prepareHead(kind: Kind, name: keyof E): void {
    const isFirst = this.#head === undefined
    const known = kind === FRAME.tell ? this.#heads?.tells : this.#heads?.asks
    let head = known?.get(name)
    if (!head) {
      const { wire } = this.#definition
      const from = this.#from?.id ?? ''
      head = encodeHead(kind === FRAME.tell ? 5 : 6, [kind, this.#id, from, wire[name]])
      // Many references send only one kind of message, so the first head does not create the maps.
      if (!isFirst) {
        const all = (this.#heads ??= { tells: new Map(), asks: new Map() })
        ;(kind === FRAME.tell ? all.tells : all.asks).set(name, head)
      }
    }
    this.#head = head
    this.#headKind = kind
    this.#headName = name
  }
}

/** Makes a reference of the class that fits the pid. */
export function makeRef<E extends Entries>(
  host: RefHost,
  here: Address,
  definition: Protocol<E>,
  to: Pid,
  from: Cell | undefined,
): Ref<E> {
  const at = to.length - here.length - 1
  const local = to.indexOf('@') === at && to.endsWith(here)
  const ref = local
    ? new LocalRef(host, definition, to, from)
    : new RemoteRef(host, definition, to, from)
  return ref as unknown as Ref<E>
}
