// Checks untrusted msgpack before msgpackr decodes it. msgpackr has no limit on depth or on the
// number of objects, and its extensions (records, references, errors, …) cannot be disabled.

/** The bytes are not an acceptable message. The text says what was found, and at which byte. */
export class MalformedError extends Error {
  override readonly name = 'MalformedError'
}

/** Protects the decoder's stack. Real messages are far less deep. */
export const MAX_DEPTH = 64

/** Receives the offsets of a string: of its header, its first byte and its end. */
export type StringVisitor = (bytes: Buffer, header: number, start: number, end: number) => void

/**
 * Throws `MalformedError` unless `bytes` is exactly one value, within the limits, with only strings
 * as map keys and no extension but `undefined`. Allocates nothing for a declared length.
 */
export function validate(bytes: Buffer, maxContainers: number, visit: StringVisitor): void {
  const end = new Validator(bytes, maxContainers, visit).value(0, 0)
  if (end > bytes.length) throw truncated(bytes)
  if (end < bytes.length) {
    throw new MalformedError(`${bytes.length - end} bytes after the end of the message`)
  }
}

const truncated = (bytes: Buffer): Error => new MalformedError(`truncated at byte ${bytes.length}`)

const isString = (type: number): boolean => type >> 5 === 0b101 || (type >= 0xd9 && type <= 0xdb)

class Validator {
  readonly #bytes: Buffer
  readonly #maxContainers: number
  readonly #visit: StringVisitor
  #containers = 0

  constructor(bytes: Buffer, maxContainers: number, visit: StringVisitor) {
    this.#bytes = bytes
    this.#maxContainers = maxContainers
    this.#visit = visit
  }

  /** Returns the offset after the value at `at`. The caller checks that it lies within the bytes. */
  value(at: number, depth: number): number {
    const bytes = this.#bytes
    if (at >= bytes.length) throw truncated(bytes)
    const type = bytes[at]!
    if (type < 0x80 || type >= 0xe0) return at + 1 // small integer
    if (type < 0x90) return this.#container(at + 1, 2 * (type & 0x0f), true, depth)
    if (type < 0xa0) return this.#container(at + 1, type & 0x0f, false, depth)
    if (type < 0xc0) return this.#string(at, 0, type & 0x1f)
    if (type === 0xc0 || type === 0xc2 || type === 0xc3) return at + 1 // null, false, true
    if (type === 0xca || type === 0xcb) return at + 1 + (4 << (type - 0xca)) // float
    if (type >= 0xcc && type <= 0xd3) return at + 1 + (1 << (type & 3)) // integer
    if (type === 0xd4 && bytes[at + 1] === 0 && bytes[at + 2] === 0) return at + 3 // undefined
    if (type >= 0xc4 && type <= 0xc6) {
      const width = 1 << (type - 0xc4)
      return at + 1 + width + this.#length(at, width) // binary
    }
    if (isString(type)) {
      const width = 1 << (type - 0xd9)
      return this.#string(at, width, this.#length(at, width))
    }
    if (type >= 0xdc) {
      const width = 2 << (type & 1)
      const isMap = type >= 0xde
      const items = this.#length(at, width) * (isMap ? 2 : 1)
      return this.#container(at + 1 + width, items, isMap, depth)
    }
    throw new MalformedError(`unsupported type 0x${type.toString(16)} at byte ${at}`)
  }

  #length(header: number, width: number): number {
    if (header + width >= this.#bytes.length) throw truncated(this.#bytes)
    return this.#bytes.readUIntBE(header + 1, width)
  }

  #string(header: number, width: number, length: number): number {
    const start = header + 1 + width
    this.#visit(this.#bytes, header, start, start + length)
    return start + length
  }

  #container(start: number, items: number, isMap: boolean, depth: number): number {
    const bytes = this.#bytes
    if (items > bytes.length - start) {
      throw new MalformedError(`${items} items declared at byte ${start}, but fewer bytes follow`)
    }
    if (depth >= MAX_DEPTH) throw new MalformedError(`nested deeper than ${MAX_DEPTH}`)
    if (++this.#containers > this.#maxContainers) {
      throw new MalformedError(`more than ${this.#maxContainers} lists and maps`)
    }
    let at = start
    for (let i = 0; i < items; i++) {
      if (isMap && i % 2 === 0 && at < bytes.length && !isString(bytes[at]!)) {
        throw new MalformedError(`the key at byte ${at} is not a string`)
      }
      at = this.value(at, depth + 1)
    }
    return at
  }
}
