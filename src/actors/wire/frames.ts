// The frames that two processes send to each other. A WebSocket message is a list of frames, usually those of one turn.

import * as v from 'valibot'
import type { ExitReason } from '../mailbox.ts'
import type { AskFailure } from '../protocol.ts'
import { decode, encode, MalformedError } from './codec.ts'

/** On the wire, each frame starts with the number of its kind. */
export const FRAME = {
  hello: 0,
  /** [tell, to id, from id, name, body] */
  tell: 1,
  /** [ask, to id, from id, name, body, number] */
  ask: 2,
  /** [reply, number, body] */
  reply: 3,
  /** [fail, number, code, text] */
  fail: 4,
  /** [link, id]: requests an `exited` frame when that actor of the receiver terminates */
  link: 5,
  /** [unlink, id] */
  unlink: 6,
  /** [exited, id, why]: the actor has ended, or there was none */
  exited: 7,
  /** [ping], answered by [pong]: finds out whether a silent connection is dead */
  ping: 8,
  pong: 9,
  /**
   * [challenge, hello] and [proof, text]: sent between the two greetings if a proof is needed; see trust/handshake.ts
   */
  challenge: 10,
  proof: 11,
  /**
   * [again, body]: a tell with the same head as the previous tell of the message; see
   * `decodeFrames`
   */
  again: 12,
} as const

/** Since version 2 a tell may omit its head (`FRAME.again`). */
export const WIRE_VERSION = 2

/** A greeting: the first frame of each side, in a message of its own. It says who that side is. */
export interface Hello {
  /** The address of the process; port 0 if it cannot be dialled. */
  readonly address: string
  /** A text that is different at each start of the process, so that others notice a restart. */
  readonly incarnation: string
  /** How many connections with the other side this process has seen established before; see `peers/peers.ts`. */
  readonly generation: number
  readonly version: number
  /** Optional features of the format that the process knows. They are used if both sides know them. */
  readonly features: readonly string[]
  /** Present if the process requires authentication; see trust/handshake.ts. */
  readonly auth?:
    | {
        readonly scheme: string
        readonly principal: string
        readonly nonce: string
        /** In the acceptor's greeting only. */
        readonly proof?: string | undefined
      }
    | undefined
}

/** The largest `generation`. No process sees as many connections, and a greeting that claims more is malformed. */
export const MAX_GENERATION = 2 ** 32

const HelloSchema = v.object({
  address: v.pipe(v.string(), v.maxLength(300), v.regex(/^[^\s@:/]+:\d{1,5}$/)),
  incarnation: v.pipe(v.string(), v.maxLength(64)),
  generation: v.pipe(v.number(), v.safeInteger(), v.minValue(0), v.maxValue(MAX_GENERATION)),
  version: v.number(),
  features: v.pipe(v.array(v.pipe(v.string(), v.maxLength(64))), v.maxLength(64)),
  auth: v.optional(
    v.object({
      scheme: v.pipe(v.string(), v.maxLength(64)),
      principal: v.pipe(v.string(), v.maxLength(1024)),
      nonce: v.pipe(v.string(), v.maxLength(64)),
      proof: v.optional(v.pipe(v.string(), v.maxLength(256))),
    }),
  ),
})

export type Frame =
  | readonly [typeof FRAME.hello, Hello]
  | readonly [typeof FRAME.tell, string, string, string, unknown]
  | readonly [typeof FRAME.ask, string, string, string, unknown, number]
  | readonly [typeof FRAME.reply, number, unknown]
  | readonly [typeof FRAME.fail, number, AskFailure, string]
  | readonly [typeof FRAME.link, string]
  | readonly [typeof FRAME.unlink, string]
  | readonly [typeof FRAME.exited, string, ExitReason]
  | readonly [typeof FRAME.ping]
  | readonly [typeof FRAME.pong]
  | readonly [typeof FRAME.challenge, Hello]
  | readonly [typeof FRAME.proof, string]

/** The frames that concern actors. All others concern the connection itself. */
export type ActorFrame = Exclude<Frame, { readonly 0: 0 | 8 | 9 | 10 | 11 }>

export function isActorFrame(frame: Frame): frame is ActorFrame {
  return frame[0] > FRAME.hello && frame[0] < FRAME.ping
}

const isId = (x: unknown): boolean => typeof x === 'string' && x.length <= 1024
const isExitReason = (x: unknown): boolean => x === 'ended' || x === 'failed' || x === 'absent'
const isNumber = (x: unknown): boolean => Number.isSafeInteger(x)

/** Encodes the start of a frame of `count` members (at most 15); the caller appends the others. */
export function encodeHead(count: number, members: readonly unknown[]): Uint8Array {
  const head = encode(members)
  head[0] = 0x90 | count
  return head
}

/** A frame that is not a list is dropped alone, but with more than this many the message is rejected. */
const MAX_NON_LISTS = 1_000

/** Decodes a message, and expands each `again` frame into a tell with the head of the previous tell. */
export function decodeFrames(message: Uint8Array): unknown {
  const frames = decode(message)
  if (!Array.isArray(frames)) return frames
  let tell: readonly unknown[] | undefined
  let nonLists = 0
  for (let i = 0; i < frames.length; i++) {
    const frame: unknown = frames[i]
    if (!Array.isArray(frame)) {
      if (++nonLists <= MAX_NON_LISTS) continue
      throw new MalformedError(`more than ${MAX_NON_LISTS} frames that are not lists`)
    }
    if (frame[0] === FRAME.tell && frame.length === 5) tell = frame
    else if (tell && frame[0] === FRAME.again && frame.length === 2) {
      frames[i] = [FRAME.tell, tell[1], tell[2], tell[3], frame[1]]
    }
  }
  return frames
}

/** The frames of a decoded message, after a check. */
export interface Checked {
  readonly valid: readonly Frame[]
  /** How many frames were malformed, and what is wrong with the first of them. */
  readonly malformed: number
  readonly first: string | undefined
}

/**
 * Validates the frames of a decoded message; their protocols validate the bodies. A malformed frame
 * does not affect the others. Throws `MalformedError` if the message is not a list.
 */
export function checkMessage(message: unknown): Checked {
  if (!Array.isArray(message)) throw new MalformedError('a message must be a list of frames')
  if (message.every(isFrame)) return { valid: message as Frame[], malformed: 0, first: undefined }
  const valid = message.filter(isFrame) as Frame[]
  const first = describe(message.find(frame => !isFrame(frame)))
  return { valid, malformed: message.length - valid.length, first }
}

function isFrame(f: unknown): boolean {
  if (!Array.isArray(f)) return false
  switch (f[0]) {
    case FRAME.hello:
    case FRAME.challenge:
      return f.length === 2 && v.is(HelloSchema, f[1])
    case FRAME.proof:
      return f.length === 2 && typeof f[1] === 'string' && f[1].length <= 256
    case FRAME.tell:
      return f.length === 5 && isId(f[1]) && isId(f[2]) && isId(f[3])
    case FRAME.ask:
      return f.length === 6 && isId(f[1]) && isId(f[2]) && isId(f[3]) && isNumber(f[5])
    case FRAME.reply:
      return f.length === 3 && isNumber(f[1])
    case FRAME.fail:
      return (
        f.length === 4 && isNumber(f[1]) && typeof f[2] === 'string' && typeof f[3] === 'string'
      )
    case FRAME.link:
    case FRAME.unlink:
      return f.length === 2 && isId(f[1])
    case FRAME.exited:
      return f.length === 3 && isId(f[1]) && isExitReason(f[2])
    case FRAME.ping:
    case FRAME.pong:
      return f.length === 1
    default:
      return false
  }
}

function describe(frame: unknown): string {
  if (!Array.isArray(frame))
    return `a frame must be a list, not ${frame === null ? 'null' : typeof frame}`
  const kind = typeof frame[0] === 'number' ? `kind ${frame[0]}` : `kind of type ${typeof frame[0]}`
  return `invalid frame of ${kind} with ${frame.length} members`
}
