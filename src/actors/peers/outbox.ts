// The send queue of one peer. Frames are encoded when an actor sends them, and are batched into
// messages of limited size.

import { encodeView } from '../wire/codec.ts'
import { encodeHead, FRAME, type Frame } from '../wire/frames.ts'

/** See `Limits`. */
export interface OutboxLimits {
  readonly maxMessageBytes: number
  readonly maxQueuedBytes: number
}

/** Why a frame was not added. */
export type Overflow = 'message too large' | 'queue full'

/** The longest header of a msgpack list. */
const HEADER_BYTES = 5
/** Shared frames of at least this size are sent as separate messages, to avoid a copy per peer. */
const SHARED_BYTES = 16 * 1024
/** Bounds of the initial buffer of a message. */
const MIN_BYTES = 128
const MAX_EXPECTED_BYTES = 96 * 1024
/** A message is closed at this size, because growing its buffer copies it. */
const FULL_BYTES = 256 * 1024

const EMPTY = new Uint8Array(0)
/** Replaces the head of a tell that equals the head of the previous frame. */
const AGAIN = encodeHead(2, [FRAME.again])

/** Joins encoded frames into a msgpack list. */
class MessageBuilder {
  /** Starts with space for the list header. */
  #buffer: Buffer
  #count = 0
  /** The size of the frames, in bytes. */
  length = 0

  constructor(expectedBytes: number) {
    this.#buffer = Buffer.allocUnsafe(HEADER_BYTES + expectedBytes)
  }

  addFrame(head: Uint8Array, body: Uint8Array, tail: Uint8Array): void {
    const at = HEADER_BYTES + this.length
    const size = head.length + body.length + tail.length
    if (at + size > this.#buffer.length) {
      const larger = Buffer.allocUnsafe(Math.max(2 * this.#buffer.length, at + size))
      this.#buffer.copy(larger, 0, 0, at)
      this.#buffer = larger
    }
    this.#buffer.set(head, at)
    this.#buffer.set(body, at + head.length)
    if (tail.length > 0) this.#buffer.set(tail, at + head.length + body.length)
    this.length += size
    this.#count++
  }

  finish(): Uint8Array {
    const count = this.#count
    const width = count < 16 ? 0 : count < 0x1_0000 ? 2 : 4
    const start = HEADER_BYTES - 1 - width
    this.#buffer.writeUInt32BE(count, 1)
    this.#buffer[start] = width === 0 ? 0x90 | count : width === 2 ? 0xdc : 0xdd
    return this.#buffer.subarray(start, HEADER_BYTES + this.length)
  }
}

/** A frame for many peers, encoded once. Its bytes never change. */
export class SharedFrame {
  /** A message that contains only this frame. */
  readonly message: Uint8Array
  readonly frame: Uint8Array

  constructor(head: Uint8Array, body: Uint8Array) {
    const builder = new MessageBuilder(head.length + body.length)
    builder.addFrame(head, body, EMPTY)
    this.message = builder.finish()
    this.frame = this.message.subarray(1)
  }
}

export class Outbox {
  /** The size of all queued frames, in bytes. */
  length = 0
  #closed: Uint8Array[] = []
  #open: MessageBuilder | undefined
  /** The head of the last frame in the open message, if that frame is a tell. */
  #head: Uint8Array | undefined
  /** The initial buffer size of the next message, estimated from the previous one. */
  #expectedBytes = MIN_BYTES

  /** Adds a frame, unless it cannot be encoded (throws) or exceeds a limit (returns which). */
  add(frame: Frame, limits: OutboxLimits): Overflow | undefined {
    return this.#add(EMPTY, encodeView(frame), EMPTY, limits)
  }

  /**
   * Like `add`, for a tell or (with the request number as `tail`) an ask whose head is already
   * encoded. Consecutive tells with the same `head` object send it only once.
   */
  addParts(
    head: Uint8Array,
    body: unknown,
    tail: number | undefined,
    limits: OutboxLimits,
  ): Overflow | undefined {
    return this.#add(head, encodeView(body), tail === undefined ? EMPTY : encodeView(tail), limits)
  }

  addShared({ frame, message }: SharedFrame, limits: OutboxLimits): Overflow | undefined {
    if (frame.length < SHARED_BYTES) return this.#add(EMPTY, frame, EMPTY, limits)
    const overflow = this.#check(frame.length, limits)
    if (overflow) return overflow
    this.#close()
    this.#closed.push(message)
    this.length += frame.length
    return undefined
  }

  /** Empties the outbox and returns its messages in order. */
  take(): Uint8Array[] {
    this.#close()
    const messages = this.#closed
    this.#closed = []
    this.length = 0
    return messages
  }

  /** Moves all frames of another outbox to the end of this one. */
  append(other: Outbox): void {
    this.#close()
    this.length += other.length
    this.#closed.push(...other.take())
  }

  #add(
    head: Uint8Array,
    body: Uint8Array,
    tail: Uint8Array,
    limits: OutboxLimits,
  ): Overflow | undefined {
    const afterHead = body.length + tail.length
    const overflow = this.#check(head.length + afterHead, limits)
    if (overflow) return overflow
    let sentHead = head === this.#head ? AGAIN : head
    const room = limits.maxMessageBytes - HEADER_BYTES - (this.#open?.length ?? 0)
    if (sentHead.length + afterHead > room) {
      this.#close()
      sentHead = head
    }
    const open = (this.#open ??= new MessageBuilder(this.#expectedBytes))
    open.addFrame(sentHead, body, tail)
    this.length += sentHead.length + afterHead
    this.#head = head !== EMPTY && tail === EMPTY ? head : undefined
    if (open.length >= FULL_BYTES) this.#close()
    return undefined
  }

  #close(): void {
    if (!this.#open) return
    this.#closed.push(this.#open.finish())
    this.#expectedBytes = Math.min(this.#open.length + MIN_BYTES, MAX_EXPECTED_BYTES)
    this.#open = undefined
    this.#head = undefined
  }

  #check(size: number, limits: OutboxLimits): Overflow | undefined {
    if (size + HEADER_BYTES > limits.maxMessageBytes) return 'message too large'
    if (this.length + size > limits.maxQueuedBytes) return 'queue full'
    return undefined
  }
}
