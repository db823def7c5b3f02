// The frames that wait to be sent to one peer. Each is encoded when an actor sends it, into messages of limited size.

import { FRAME, type Frame } from '../wire/frames.ts'
import { beginning, isWriting, LIST_HEADER_BYTES, Packing } from '../wire/packing.ts'

/** How much may wait for a peer; see `Limits`. */
export interface OutboxLimits {
  readonly maxMessageBytes: number
  readonly maxQueuedBytes: number
}

/** Why a frame was not added. */
export type Overflow = 'message too large' | 'queue full'

/** A frame that many peers get. It is encoded once, and its bytes never change. */
export class SharedFrame {
  /** A message with only this frame in it. */
  readonly message: Uint8Array
  readonly frame: Uint8Array

  /** The frame is `head` followed by `body`, which are encoded already. */
  constructor(head: Uint8Array, body: Uint8Array) {
    const packing = new Packing(LIST_HEADER_BYTES, head.length + body.length)
    packing.raw(head)
    packing.raw(body)
    this.frame = packing.take()
    this.message = packing.takeList(1)
  }
}

/** The beginning of a tell that has the same beginning as the frame before it. */
const AGAIN = beginning(2, [FRAME.again])

/** Shared frames of this size or more are sent as a message of their own, so that they are not copied for each peer. */
const SHARED_BYTES = 16 * 1024
const MIN_BYTES = 128
const NOTHING = new Uint8Array(0)
/** Longer messages are rare, so no more memory than this is reserved for the next message. */
const MAX_EXPECTED_BYTES = 96 * 1024

/** A message of this size is closed, and the next one begun. A message that went on growing would often be copied. */
const LONG_BYTES = 256 * 1024

export class Outbox {
  /** The bytes of all frames that wait. */
  length = 0
  #closed: Uint8Array[] = []
  #open: Packing | undefined
  #count = 0
  /** The beginning of the last tell in the open message. The next tell leaves its beginning out if it is the same. */
  #head: Uint8Array | undefined
  /** The size to reserve for the next message, estimated from the size of the last one. */
  #expectedBytes = MIN_BYTES
  /**
   * Frames that were added while a value was being encoded, by a getter or a `toJSON` of that value. They follow the
   * frame with that value, since it may be in the open message.
   */
  #late: Uint8Array[] | undefined

  /**
   * Adds a frame. If it cannot be encoded (this throws) or exceeds a limit (the result says so), nothing is added.
   */
  add(frame: Frame, limits: OutboxLimits): Overflow | undefined {
    if (isWriting()) return this.#addLate(packing => packing.value(frame), limits)
    const open = this.#opened()
    const before = open.length
    open.value(frame)
    return this.#added(open, before, limits)
  }

  /**
   * As `add`, for a frame in parts: a beginning that is encoded already, then a value, then `tail` if there is one. If
   * several tells in a row have the same `head` (the same object), it is sent only once.
   */
  addParts(
    head: Uint8Array,
    body: unknown,
    tail: number | undefined,
    limits: OutboxLimits,
  ): Overflow | undefined {
    if (isWriting()) {
      return this.#addLate(packing => {
        packing.raw(head)
        packing.value(body)
        if (tail !== undefined) packing.value(tail)
      }, limits)
    }
    const open = this.#opened()
    const before = open.length
    const again = head === this.#head
    open.raw(again ? AGAIN : head)
    try {
      open.value(body)
    } catch (error) {
      open.truncate(before)
      throw error
    }
    if (tail !== undefined) open.value(tail)
    return this.#added(open, before, limits, tail === undefined ? head : undefined, again)
  }

  /** As `add`, for a frame that many peers get. */
  addShared(shared: SharedFrame, limits: OutboxLimits): Overflow | undefined {
    const { frame } = shared
    if (isWriting()) return this.#addLate(packing => packing.raw(frame), limits)
    if (frame.length < SHARED_BYTES) {
      const open = this.#opened()
      const before = open.length
      open.raw(frame)
      return this.#added(open, before, limits)
    }
    const overflow = this.#check(frame.length, limits)
    if (overflow) return overflow
    this.#close()
    this.#closed.push(shared.message)
    this.length += frame.length
    return undefined
  }

  /** Empties the outbox and returns its messages in order. Not to be called while a value is being encoded. */
  take(): Uint8Array[] {
    this.#close()
    const messages = this.#closed
    this.#closed = []
    this.length = 0
    return messages
  }

  /** Moves all frames of another outbox to the end of this one. */
  append(other: Outbox): void {
    const length = this.length + other.length
    this.#close()
    this.#closed.push(...other.take())
    this.length = length
  }

  #opened(): Packing {
    if (this.#late) this.#insertLate()
    return (this.#open ??= new Packing(LIST_HEADER_BYTES, this.#expectedBytes))
  }

  #addLate(write: (packing: Packing) => void, limits: OutboxLimits): Overflow | undefined {
    const packing = new Packing()
    write(packing)
    const frame = packing.take()
    const overflow = this.#check(frame.length, limits)
    if (overflow) return overflow
    this.#late ??= []
    this.#late.push(frame)
    this.length += frame.length
    return undefined
  }

  /** Gives each late frame a message of its own. That is simple, and late frames are rare. */
  #insertLate(): void {
    const late = this.#late!
    this.#late = undefined
    this.#close()
    for (const frame of late) this.#closed.push(new SharedFrame(NOTHING, frame).message)
  }

  #close(): void {
    if (this.#late) return this.#insertLate()
    const open = this.#open
    if (!open) return
    this.#open = undefined
    this.#head = undefined
    if (this.#count === 0) return
    this.#closed.push(open.takeList(this.#count))
    this.#count = 0
    const expected = open.length + MIN_BYTES
    this.#expectedBytes = Math.min(expected, MAX_EXPECTED_BYTES)
  }

  #check(size: number, limits: OutboxLimits): Overflow | undefined {
    if (size + LIST_HEADER_BYTES > limits.maxMessageBytes) return 'message too large'
    if (this.length + size > limits.maxQueuedBytes) return 'queue full'
    return undefined
  }

  /** Ends the adding of a frame. `head` is the beginning of a tell, and `again` says that it was left out. */
  #added(
    open: Packing,
    before: number,
    limits: OutboxLimits,
    head?: Uint8Array,
    again = false,
  ): Overflow | undefined {
    const size = open.length - before
    const whole = again ? size - AGAIN.length + head!.length : size
    const overflow = this.#check(whole, limits)
    if (overflow) {
      open.truncate(before)
      // The message has grown for a frame that is not in it, so its memory is given back.
      if (before === 0) this.#open = undefined
      return overflow
    }
    if (open.length + LIST_HEADER_BYTES <= limits.maxMessageBytes) {
      this.length += size
      this.#count++
      this.#head = head
      if (open.length >= LONG_BYTES) this.#close()
    } else {
      // The frame does not fit into this message. It begins the next one.
      const frame = open.take().slice(again ? before + AGAIN.length : before)
      open.truncate(before)
      const late = this.#late
      this.#late = undefined
      this.#close()
      const next = this.#opened()
      this.#late = late
      if (again) next.raw(head!)
      next.raw(frame)
      this.length += whole
      this.#count = 1
      this.#head = head
    }
    return undefined
  }
}
