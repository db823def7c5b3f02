// Reads exact amounts of bytes from a stream. At most one chunk beside the requested bytes is in memory.

import { damaged } from './tar.ts'

export class ByteReader {
  readonly #chunks: AsyncIterator<Buffer>
  readonly #seen: (bytes: Buffer) => void
  #rest: Buffer = Buffer.alloc(0)

  /** `seen` gets every byte of the stream once, in order. */
  constructor(source: AsyncIterable<Buffer>, seen: (bytes: Buffer) => void) {
    this.#chunks = source[Symbol.asyncIterator]()
    this.#seen = seen
  }

  /** Returns exactly `length` bytes, or undefined at the end of the stream. Rejects if the stream ends in between. */
  async take(length: number): Promise<Buffer | undefined> {
    if (this.#rest.length >= length) return this.#cut(length)
    const parts: Buffer[] = []
    let missing = length
    while (missing > 0) {
      if (this.#rest.length === 0 && !(await this.#more())) {
        if (parts.length === 0) return undefined
        throw damaged('it is truncated')
      }
      const part = this.#cut(Math.min(missing, this.#rest.length))
      parts.push(part)
      missing -= part.length
    }
    return Buffer.concat(parts)
  }

  /** Passes `length` bytes on to `to`, or skips them. */
  async pass(length: number, to?: (bytes: Buffer) => Promise<void>): Promise<void> {
    for (let missing = length; missing > 0; ) {
      if (this.#rest.length === 0 && !(await this.#more())) throw damaged('it is truncated')
      const part = this.#cut(Math.min(missing, this.#rest.length))
      missing -= part.length
      await to?.(part)
    }
  }

  /** Reads the stream to its end. Rejects if more than `limit` bytes are left. */
  async drain(limit: number): Promise<void> {
    let seen = 0
    do {
      seen += this.#rest.length
      if (seen > limit) throw damaged('it has too much trailing data')
    } while (await this.#more())
  }

  /** Ends the stream early. */
  close(): void {
    void this.#chunks.return?.()
  }

  #cut(length: number): Buffer {
    const part = this.#rest.subarray(0, length)
    this.#rest = this.#rest.subarray(length)
    return part
  }

  async #more(): Promise<boolean> {
    const next = await this.#chunks.next()
    if (next.done) return false
    this.#rest = next.value
    this.#seen(next.value)
    return true
  }
}
