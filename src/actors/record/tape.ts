// An actor's inputs and outputs as data. A recorder stores them; a replay compares them with a
// recording.

import { isDeepStrictEqual } from 'node:util'
import { messageOf } from '../../base/errors.ts'
import { type Hooks, WRAP } from '../actor.ts'
import type { HttpHandler, HttpRequest } from '../http.ts'
import type { ExitReason } from '../mailbox.ts'
import type { Pid } from '../pid.ts'
import { AskError, type Envelope, type Handler } from '../protocol.ts'
import { decode, encode } from '../wire/codec.ts'

/**
 * A value as msgpack, or why it cannot be recorded. It is encoded immediately, because its owner
 * may change it later.
 */
export type Captured = Uint8Array | { readonly lost: string }

/** Only the class name of an error is recorded; a replay restores no class but `AskError`. */
export interface CapturedError {
  readonly name: string
  readonly message: string
  readonly code?: string
}

/**
 * An event that an actor handles. `op` numbers the output that caused it: a timer, a request or a
 * callback.
 */
export type Input =
  | { readonly on: 'initialize' | 'finalize' }
  | {
      readonly on: 'message' | 'ask'
      readonly name: string
      readonly from: Pid
      readonly body: Captured
    }
  | { readonly on: 'exited'; readonly pid: Pid; readonly why: ExitReason }
  | { readonly on: 'http'; readonly route: string; readonly request: Captured }
  | { readonly on: Callback; readonly op: number; readonly args: Captured }
  | { readonly on: 'resume'; readonly op: number; readonly value: Captured }
  | { readonly on: 'reject'; readonly op: number; readonly error: CapturedError }

/**
 * A timer (`timer`), the actor's own `dispatch` (`call`), a callback of `defer` (`deferred`), a stream's end
 * (`closed`).
 */
export type Callback = 'timer' | 'call' | 'deferred' | 'closed'

/** Something that an actor does. `of` is the number of the event that is answered or forwarded. */
export type Output =
  | {
      readonly did: 'tell' | 'ask' | 'forward'
      readonly to: Pid
      readonly name: string
      readonly body: Captured
      readonly op?: number
      readonly of?: number
      readonly timeoutMs?: number
    }
  | { readonly did: 'answer'; readonly of: number; readonly body: Captured }
  | {
      readonly did: 'respond'
      readonly of: number
      readonly status: number
      readonly body: Captured
    }
  | { readonly did: 'fail'; readonly error: CapturedError }
  | { readonly did: 'delay'; readonly op: number; readonly ms: number }
  | { readonly did: 'dispatch' | 'defer' | 'resume' | 'stream' | 'cancel'; readonly op: number }
  | { readonly did: 'link' | 'unlink' | 'terminate' | 'spawn'; readonly pid: Pid }
  | { readonly did: 'wait'; readonly op: number; readonly pid: Pid; readonly timeoutMs?: number }
  | { readonly did: 'route'; readonly path: string }

/**
 * Values that an actor reads: the time (`now`), a random number (`draw`), the id of a new actor, the length of its mailbox.
 */
export type Read = 'now' | 'draw' | 'spawn' | 'waiting'

/** Encodes a value, if decoding gives the same value again. */
export function capture(value: unknown): Captured {
  try {
    const bytes = encode(value)
    if (isDeepStrictEqual(plain(decode(bytes)), plain(value))) return bytes
    return { lost: 'a value that is more than data' }
  } catch (error) {
    return { lost: messageOf(error) }
  }
}

/** A form in which values can be compared. Bytes may be of any class. All other objects have to be plain data. */
function plain(value: unknown): unknown {
  if (ArrayBuffer.isView(value)) {
    return Buffer.from(value.buffer, value.byteOffset, value.byteLength).toString('base64')
  }
  if (Array.isArray(value)) return value.map(plain)
  // msgpack has no negative zero.
  if (value === 0) return 0
  if (typeof value !== 'object' || value === null) return value
  const { constructor } = value
  if (constructor !== Object && constructor !== undefined) {
    throw new Error(`a ${constructor.name} is more than data`)
  }
  return Object.fromEntries(Object.entries(value).map(([key, member]) => [key, plain(member)]))
}

/** Decodes the result of `capture`. Throws if the value could not be recorded. */
export function restore(captured: Captured): unknown {
  if (captured instanceof Uint8Array) return withPlainBytes(decode(captured))
  throw new Error(`it could not be recorded: ${captured.lost}`)
}

/** Converts the decoder's `Buffer`s to the plain `Uint8Array`s that the types declare. */
export function withPlainBytes(value: unknown): unknown {
  if (value instanceof Uint8Array) {
    return new Uint8Array(value.buffer, value.byteOffset, value.byteLength)
  }
  if (Array.isArray(value)) return value.map(withPlainBytes)
  if (typeof value !== 'object' || value === null) return value
  return Object.fromEntries(
    Object.entries(value).map(([key, member]) => [key, withPlainBytes(member)]),
  )
}

export function captureError(error: unknown): CapturedError {
  const { name = 'Error', code } = (error ?? {}) as { name?: unknown; code?: unknown }
  return {
    name: String(name),
    message: messageOf(error),
    ...(typeof code === 'string' && { code }),
  }
}

export function restoreError({ name, message, code }: CapturedError): Error {
  if (name === 'AskError') return new AskError(code as never, message)
  return Object.assign(new Error(message), { name, ...(code !== undefined && { code }) })
}

export function captureRequest({
  method,
  path,
  query,
  headers,
  body,
  principal,
}: HttpRequest): Captured {
  // Recordings get shared, so the caller's password or token is omitted.
  const { authorization: _, ...others } = headers
  const named = principal === undefined ? {} : { principal }
  return capture({ method, path, query: query.toString(), headers: others, body, ...named })
}

export function restoreRequest(captured: Captured): HttpRequest {
  const { query, ...rest } = restore(captured) as Omit<HttpRequest, 'query'> & { query: string }
  return { ...rest, query: new URLSearchParams(query) }
}

/**
 * The common part of a recorder and a replay. It wraps all functions through which an actor is served, so that each
 * event goes through `input`, and each thing that the actor does goes through `did`.
 */
export abstract class Tape {
  /** Pending requests, with the numbers of their events. */
  readonly #open = new Map<Envelope, number>()

  /** The number of the event being served. */
  protected abstract readonly event: number
  protected abstract input(input: Input): void
  abstract did(output: Output): void
  abstract read<T>(kind: Read, real: () => T): T
  /** A promise that settles in a turn of the actor. `real` starts what is awaited. */
  abstract awaited<T>(op: number, real: () => Promise<T>): Promise<T>

  callback<A extends unknown[]>(
    on: Callback,
    op: number,
    run: (...args: A) => unknown,
  ): (...args: A) => unknown {
    return (...args) => {
      this.input({ on, op, args: capture(args) })
      return this.#guard(() => run(...args))
    }
  }

  hooks(real: Hooks): Hooks {
    return {
      initialize: () => {
        this.input({ on: 'initialize' })
        return this.#guard(() => real.initialize())
      },
      finalize: () => {
        this.input({ on: 'finalize' })
        try {
          this.#guard(() => real.finalize())
        } finally {
          this.ended()
        }
      },
      exited: (pid, why) => {
        this.input({ on: 'exited', pid, why })
        return this.#guard(() => real.exited(pid, why))
      },
      [WRAP]: (name, handler) => this.handler(name, handler),
    }
  }

  /** Called after the actor's last turn. */
  protected ended(): void {}

  handler(name: string, real: Handler): Handler {
    return (body, from, envelope) => {
      const isAsk = (envelope as { readonly reply?: unknown }).reply !== undefined
      this.input({ on: isAsk ? 'ask' : 'message', name, from, body: capture(body) })
      if (!isAsk) return this.#guard(() => real(body, from, envelope))
      this.#open.set(envelope, this.event)
      return this.#guard(
        () => real(body, from, envelope),
        answer => {
          const of = this.#open.get(envelope)
          this.#open.delete(envelope)
          if (of !== undefined) this.did({ did: 'answer', of, body: capture(answer) })
        },
      )
    }
  }

  /** Called when a message is forwarded. For a request, returns the number of its event. */
  handOver(envelope: Envelope): number | undefined {
    const of = this.#open.get(envelope)
    this.#open.delete(envelope)
    return of
  }

  http(route: string, real: HttpHandler): HttpHandler {
    return request => {
      this.input({ on: 'http', route, request: captureRequest(request) })
      const of = this.event
      return this.#guard(
        () => real(request),
        ({ status, body }) => this.did({ did: 'respond', of, status, body: capture(body) }),
      )
    }
  }

  /** Runs a handler and records its result or failure, immediately or when its promise settles. */
  #guard<T>(run: () => T, done?: (result: Awaited<T>) => void): T {
    const failed = (error: unknown): void => this.did({ did: 'fail', error: captureError(error) })
    let result: T
    try {
      result = run()
    } catch (error) {
      failed(error)
      throw error
    }
    if (result instanceof Promise) result.then(done, failed)
    else done?.(result as Awaited<T>)
    return result
  }
}
