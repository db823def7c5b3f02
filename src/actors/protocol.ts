// A protocol is defined once, as a value. It yields the types of handlers and messages, and the
// schemas that validate messages from other processes.

import type { GenericSchema, InferOutput } from 'valibot'
import type { Pid } from './pid.ts'

/** A request with a response. */
export interface Call<Req extends GenericSchema, Res extends GenericSchema> {
  readonly kind: 'call'
  readonly request: Req
  readonly response: Res
}

/** A one-way message; delivery is not guaranteed. */
export interface Cast<Msg extends GenericSchema> {
  readonly kind: 'cast'
  readonly request: Msg
}

export type Entry = Call<GenericSchema, GenericSchema> | Cast<GenericSchema>
export type Entries = Readonly<Record<string, Entry>>

/** The messages of one conversation, by name. On the wire a message is named `<protocol>/<entry>`. */
export interface Protocol<E extends Entries = Entries> {
  readonly name: string
  readonly entries: E
  /**
   * Whether the protocol may be used only between actors of the same process. A message from another process is refused as if it were unknown.
   */
  readonly local: boolean
  /** The names of the messages on the wire: `wire.promise` is `log.replica/promise`. */
  readonly wire: { readonly [K in keyof E]: string }
}

/** Declares a request and the schema of its response. */
export function call<const Req extends GenericSchema, const Res extends GenericSchema>(
  request: Req,
  response: Res,
): Call<Req, Res> {
  return { kind: 'call', request, response }
}

/** Declares a one-way message. */
export function cast<const Msg extends GenericSchema>(request: Msg): Cast<Msg> {
  return { kind: 'cast', request }
}

/** Defines a protocol. Its name must be unique, since the names of its messages on the wire begin with it. */
export function protocol<const E extends Entries>(
  name: string,
  entries: E,
  options: { readonly local?: boolean } = {},
): Protocol<E> {
  const wire = Object.fromEntries(Object.keys(entries).map(entry => [entry, `${name}/${entry}`]))
  return {
    name,
    entries,
    local: options.local ?? false,
    wire: wire as { [K in keyof E]: string },
  }
}

export type CallNames<E extends Entries> = {
  [K in keyof E]: E[K]['kind'] extends 'call' ? K : never
}[keyof E]

export type CastNames<E extends Entries> = {
  [K in keyof E]: E[K]['kind'] extends 'cast' ? K : never
}[keyof E]

export type RequestOf<T> = T extends { request: infer S extends GenericSchema }
  ? InferOutput<S>
  : never
export type ResponseOf<T> = T extends { response: infer S extends GenericSchema }
  ? InferOutput<S>
  : never

/**
 * One handler for each message of a protocol; a missing, extra or mistyped one is a type error. A
 * request handler returns the response, or a promise of it, which may settle in a later turn.
 * Requests still pending when the actor terminates fail with `FAILED`. `envelope` is for
 * `Ref.forward`.
 */
export type Handlers<E extends Entries> = {
  readonly [K in keyof E]: E[K]['kind'] extends 'call'
    ? (
        request: RequestOf<E[K]>,
        from: Pid,
        envelope: Envelope,
      ) => ResponseOf<E[K]> | Promise<ResponseOf<E[K]>>
    : (message: RequestOf<E[K]>, from: Pid, envelope: Envelope) => void | Promise<void>
}

/**
 * Identifies the message being handled, for `Ref.forward`: its sender and, for a request, where the
 * response goes.
 */
export interface Envelope {
  readonly from: Pid
}

export type Handler = (body: never, from: Pid, envelope: Envelope) => unknown

/** A protocol together with the handlers that serve it. */
export interface Served {
  readonly protocol: Protocol
  readonly handlers: Readonly<Record<string, Handler>>
}

/** Binds handlers to a protocol. The result is a member of an actor's `serves`. */
export function serve<E extends Entries>(definition: Protocol<E>, handlers: Handlers<E>): Served {
  return { protocol: definition, handlers }
}

/** Why an `ask` failed. */
export type AskFailure =
  /** There is no actor of that id. The request was certainly not served. */
  | 'NO_SUCH_ACTOR'
  /**
   * The actor does not know this message, or the body does not fit its schema. The request was certainly not served.
   */
  | 'REFUSED'
  /** The actor failed or ended before it answered. The request may have been served. */
  | 'FAILED'
  /** The connection broke, or could not be made. The request may have been served. */
  | 'DISCONNECTED'
  /** There was no answer in time. The request may have been served. */
  | 'TIMEOUT'

/** The error with which an `ask` rejects. */
export class AskError extends Error {
  override readonly name = 'AskError'
  readonly code: AskFailure

  constructor(code: AskFailure, message: string) {
    super(message)
    this.code = code
  }
}

/** The typed address of an actor: only messages of the protocol can be sent to it. */
export interface Ref<E extends Entries> {
  readonly pid: Pid
  /** Sends a one-way message. It arrives at most once, and in order with others of the same sender to this actor. */
  tell<K extends CastNames<E>>(name: K, message: RequestOf<E[K]>): void
  /**
   * Sends a request; rejects with `AskError`. Without `timeoutMs` it waits until the response
   * arrives or the connection closes.
   */
  ask<K extends CallNames<E>>(
    name: K,
    request: RequestOf<E[K]>,
    options?: { readonly timeoutMs?: number },
  ): Promise<ResponseOf<E[K]>>
  /**
   * Forwards the message being handled to another actor, with this body. Call it last: `return
   * other.forward(envelope, 'name', body)`. The response or failure goes directly to the requester,
   * even if this actor has terminated. A local actor sees the original sender as `from`; a remote
   * one sees this actor, because a process cannot impersonate another.
   */
  forward<K extends keyof E>(
    envelope: Envelope,
    name: K,
    body: RequestOf<E[K]>,
  ): E[K]['kind'] extends 'call' ? ResponseOf<E[K]> : void
}

/** A typed reference for broadcasting to many local or remote actors. */
export interface Refs<E extends Entries> {
  readonly pids: readonly Pid[]
  /**
   * Like `Ref.tell` for each actor, but encodes the message only once. If encoding fails, throws
   * and sends nothing.
   */
  tell<K extends CastNames<E>>(name: K, message: RequestOf<E[K]>): void
}
