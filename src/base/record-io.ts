// RecordIO, a stream of records, each after its length (Mesos' docs/recordio.md).
//
//   <length in bytes, decimal>\n<bytes> …

import { UserError } from './errors.ts'

const encoder = new TextEncoder()
const NEWLINE = 0x0a
const ZERO = 0x30
const NINE = 0x39
/** A length with more digits is refused. */
const MAX_DIGITS = 12

export function encodeRecord(bytes: Uint8Array | string): Uint8Array {
  const body = typeof bytes === 'string' ? encoder.encode(bytes) : bytes
  const head = encoder.encode(`${body.length}\n`)
  const record = new Uint8Array(head.length + body.length)
  record.set(head)
  record.set(body, head.length)
  return record
}

/**
 * Splits a stream into records, at any chunk boundaries. Newlines before a length are ignored, as
 * RecordIO requires.
 */
export class RecordDecoder {
  readonly #maxBytes: number
  /**
   * The first `#bytes` bytes are the beginning of a record that is not complete. The array is longer, so that pieces
   * can be appended without copying all each time: a sender may send very small ones.
   */
  #unread: Uint8Array = new Uint8Array()
  #bytes = 0
  /** How many bytes are needed before the record can be complete. */
  #awaited = 0

  /** A record of more than `maxBytes` is an error. */
  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes
  }

  /**
   * Consumes a chunk and returns the records it completes. Throws a `UserError` if a length is
   * missing or too large.
   */
  take(piece: Uint8Array): Uint8Array[] {
    const isFirst = this.#bytes === 0
    if (!isFirst) this.#append(piece)
    else this.#bytes = piece.length
    if (!isFirst && this.#bytes < this.#awaited) return []
    const all = isFirst ? piece : this.#unread.subarray(0, this.#bytes)
    const records: Uint8Array[] = []
    let at = 0
    for (;;) {
      const found = this.#find(all, at)
      if (found.end > all.length) {
        if (isFirst || found.start > 0) this.#unread = new Uint8Array(all.subarray(found.start))
        this.#bytes = all.length - found.start
        this.#awaited = found.end - found.start
        return records
      }
      records.push(all.subarray(found.body, found.end))
      at = found.end
    }
  }

  #append(piece: Uint8Array): void {
    const bytes = this.#bytes + piece.length
    if (bytes > this.#unread.length) {
      const roomier = new Uint8Array(Math.max(bytes, 2 * this.#unread.length))
      roomier.set(this.#unread.subarray(0, this.#bytes))
      this.#unread = roomier
    }
    this.#unread.set(piece, this.#bytes)
    this.#bytes = bytes
  }

  /** Whether the decoder is in the middle of an incomplete record. */
  get isWithin(): boolean {
    return this.#bytes > 0
  }

  /**
   * Finds the record that begins at `from`. If the record is not complete, `end` is after the end of `all`; if even its length is incomplete, `end`
   * is one byte after it.
   */
  #find(all: Uint8Array, from: number): { start: number; body: number; end: number } {
    let start = from
    while (all[start] === NEWLINE) start++
    let at = start
    let length = 0
    for (; at < all.length && all[at] !== NEWLINE; at++) {
      const digit = all[at]!
      if (digit < ZERO || digit > NINE || at - start >= MAX_DIGITS) {
        throw new UserError('invalid_value', 'a record does not begin with its length in bytes')
      }
      length = length * 10 + digit - ZERO
    }
    if (length > this.#maxBytes) {
      throw new UserError(
        'invalid_value',
        `a record has ${length} bytes, more than ${this.#maxBytes}`,
      )
    }
    const body = at + 1
    return { start, body, end: at === all.length ? body : body + length }
  }
}
