// A journal of bounded size in a directory. Records are appended to the latest file. When that file has used its share of the space, a new file is
// begun and the oldest are removed. Each record is prefixed with its length, so that a record cut off by a crash is noticed.

import { mkdir, open, readdir, readFile, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { messageOf } from '../../base/errors.ts'
import { Fifo } from '../../base/fifo.ts'
import type { Journal } from '../../master/history/journal.ts'

/** Number of files that the space is divided among. */
const PARTS = 4
/** Maximum size of the write queue. On a slow disk, further records are dropped. */
const MAX_WAITING_BYTES = 4 * 1024 * 1024
/** After a disk error, records are dropped for this time. */
const PAUSE_MS = 10_000
const LENGTH_BYTES = 4
const NAME = /^\d{1,15}$/

export interface JournalFilesOptions {
  readonly directory: string
  /** Maximum total size of all files. 0 keeps nothing, and removes old files. */
  readonly maxBytes: number
  /** Called when writes or reads begin to fail. */
  readonly onError: (why: string) => void
  /** The current time in milliseconds, for the pause after an error. */
  readonly now: () => number
}

interface Part {
  readonly number: number
  bytes: number
}

export class JournalFiles implements Journal {
  readonly #o: JournalFilesOptions
  readonly #waiting = new Fifo<Uint8Array>()
  #waitingBytes = 0
  #writing: Promise<void> | undefined
  /** The journal's files, the oldest first. Undefined until the directory has been read. */
  #parts: Part[] | undefined
  /** Whether the next record needs a new file: the latest one may end with half a record, or is from an earlier process. */
  #isClosed = true
  #isFailing = false
  #pausedUntilMs = Number.NEGATIVE_INFINITY

  constructor(options: JournalFilesOptions) {
    this.#o = options
  }

  async read(): Promise<readonly Uint8Array[]> {
    const { directory, maxBytes } = this.#o
    try {
      if (maxBytes === 0) {
        await rm(directory, { recursive: true, force: true })
        return []
      }
      const records: Uint8Array[] = []
      for (const { number } of await this.#listParts()) {
        for (const record of recordsIn(await readFile(this.#path(number)))) records.push(record)
      }
      return records
    } catch (error) {
      this.#failed(error)
      return []
    }
  }

  append(record: Uint8Array): void {
    const { maxBytes, now } = this.#o
    if (record.length + LENGTH_BYTES > maxBytes / PARTS || now() < this.#pausedUntilMs) return
    if (this.#waitingBytes + record.length > MAX_WAITING_BYTES) return
    this.#waiting.push(record)
    this.#waitingBytes += record.length
    this.#writing ??= this.#writeAll()
  }

  /** Resolves when nothing waits to be written any more. */
  async written(): Promise<void> {
    while (this.#writing) await this.#writing
  }

  async #writeAll(): Promise<void> {
    try {
      while (this.#waiting.length > 0) {
        const record = this.#waiting.shift()!
        this.#waitingBytes -= record.length
        const length = Buffer.alloc(LENGTH_BYTES)
        length.writeUInt32LE(record.length)
        await this.#write(Buffer.concat([length, record]))
      }
      this.#isFailing = false
    } catch (error) {
      this.#waiting.clear()
      this.#waitingBytes = 0
      this.#failed(error)
    } finally {
      // Cleared synchronously with the last check of the queue, so that a later record starts a new write loop.
      this.#writing = undefined
    }
  }

  /** The file that receives the next `bytes`. */
  async #latest(bytes: number): Promise<Part> {
    const parts = await this.#listParts()
    const maxPartBytes = this.#o.maxBytes / PARTS
    const last = parts.at(-1)
    if (last && !this.#isClosed && last.bytes + bytes <= maxPartBytes) return last
    const part = { number: (last?.number ?? 0) + 1, bytes: 0 }
    parts.push(part)
    this.#isClosed = false
    let total = parts.reduce((sum, each) => sum + each.bytes, 0)
    while (parts.length > 1 && total + maxPartBytes > this.#o.maxBytes) {
      const oldest = parts.shift()!
      total -= oldest.bytes
      await rm(this.#path(oldest.number), { force: true })
    }
    return part
  }

  async #write(bytes: Uint8Array): Promise<void> {
    const part = await this.#latest(bytes.length)
    const file = await open(this.#path(part.number), 'a', 0o600)
    try {
      await file.writeFile(bytes)
      part.bytes += bytes.length
    } finally {
      await file.close()
    }
  }

  async #listParts(): Promise<Part[]> {
    if (this.#parts) return this.#parts
    const { directory } = this.#o
    await mkdir(directory, { recursive: true, mode: 0o700 })
    const numbers = (await readdir(directory)).filter(name => NAME.test(name)).map(Number)
    const parts = numbers
      .toSorted((one, other) => one - other)
      .map(async number => ({ number, bytes: (await stat(this.#path(number))).size }))
    return (this.#parts ??= await Promise.all(parts))
  }

  #path(number: number): string {
    return join(this.#o.directory, String(number))
  }

  #failed(error: unknown): void {
    this.#isClosed = true
    // The directory may have been removed.
    this.#parts = undefined
    this.#pausedUntilMs = this.#o.now() + PAUSE_MS
    if (this.#isFailing) return
    this.#isFailing = true
    this.#o.onError(messageOf(error))
  }
}

/** The whole records of a file. */
function* recordsIn(file: Buffer): Generator<Uint8Array> {
  for (let at = 0; at + LENGTH_BYTES <= file.length; ) {
    const end = at + LENGTH_BYTES + file.readUInt32LE(at)
    if (end > file.length) return
    // A copy: otherwise one record would keep the whole file in memory.
    yield new Uint8Array(file.subarray(at + LENGTH_BYTES, end))
    at = end
  }
}
