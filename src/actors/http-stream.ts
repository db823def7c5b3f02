// A streaming HTTP response body: an actor writes chunks, and the server sends them at the client's
// pace.

import { Fifo } from '../base/fifo.ts'

export interface BodyStreamOptions {
  /** If more than this is unread, the reader is disconnected. */
  readonly maxBufferedBytes: number
  /** Called once, when nothing more can be written. */
  readonly onDone?: (why: StreamEnd) => void
}

/**
 * Why nothing more can be written. `ended`: the writer called `end`. `failed`: the writer called `fail`. `gone`: the
 * reader disconnected. `slow`: the reader left too much unread.
 */
export type StreamEnd = 'ended' | 'failed' | 'gone' | 'slow'

const encoder = new TextEncoder()

/** A chunk counts as at least this many bytes, for its memory overhead. */
const MIN_BYTES = 100
const costOf = (piece: Uint8Array): number => Math.max(piece.length, MIN_BYTES)

/**
 * The body of a streaming response (`{ status: 200, stream }`), for one reader. Buffers up to
 * `maxBufferedBytes`; a slower client is disconnected.
 */
export class BodyStream implements AsyncIterable<Uint8Array> {
  readonly #options: BodyStreamOptions
  readonly #chunks = new Fifo<Uint8Array>()
  #bufferedBytes = 0
  #end: StreamEnd | undefined
  #failure: Error | undefined
  #wake: (() => void) | undefined

  constructor(options: BodyStreamOptions) {
    this.#options = options
  }

  get bufferedBytes(): number {
    return this.#bufferedBytes
  }

  /** Whether more can be written. */
  get isOpen(): boolean {
    return this.#end === undefined
  }

  /** Appends a chunk. Returns false if the stream is closed. */
  write(chunk: string | Uint8Array): boolean {
    if (this.#end) return false
    const bytes = typeof chunk === 'string' ? encoder.encode(chunk) : chunk
    if (this.#bufferedBytes + costOf(bytes) > this.#options.maxBufferedBytes) {
      this.#fail('slow', `more than ${this.#options.maxBufferedBytes} bytes are unread`)
      return false
    }
    this.#chunks.push(bytes)
    this.#bufferedBytes += costOf(bytes)
    this.#wake?.()
    return true
  }

  /** Ends the response, after all that was written has been read. */
  end(): void {
    this.#finish('ended')
  }

  /**
   * Aborts the connection, so that the client does not mistake the partial response for a complete
   * one.
   */
  fail(reason: string): void {
    this.#fail('failed', reason)
  }

  [Symbol.asyncIterator](): AsyncIterator<Uint8Array> {
    return {
      next: () => this.#next(),
      return: () => {
        this.#close()
        return Promise.resolve({ done: true, value: undefined })
      },
    }
  }

  async #next(): Promise<IteratorResult<Uint8Array>> {
    for (;;) {
      const chunk = this.#chunks.shift()
      if (chunk) {
        this.#bufferedBytes -= costOf(chunk)
        return { done: false, value: chunk }
      }
      if (this.#failure) throw this.#failure
      if (this.#end) return { done: true, value: undefined }
      await new Promise<void>(resolve => {
        this.#wake = resolve
      })
      this.#wake = undefined
    }
  }

  #close(): void {
    this.#drop()
    this.#finish('gone')
  }

  #fail(end: 'failed' | 'slow', reason: string): void {
    if (this.#end) return
    this.#failure = new Error(reason)
    this.#drop()
    this.#finish(end)
  }

  #drop(): void {
    this.#chunks.clear()
    this.#bufferedBytes = 0
  }

  #finish(end: StreamEnd): void {
    if (this.#end) return
    this.#end = end
    this.#wake?.()
    this.#options.onDone?.(end)
  }
}
