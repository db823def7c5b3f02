// A log that another program writes to a file, to be shown as this process' own (`--external_log_file`).

import { closeSync, openSync, readSync, statSync } from 'node:fs'

/** Maximum size of one read. The read is synchronous and blocks the process. */
const MAX_BYTES = 16 * 1024 * 1024

export class FileTail {
  readonly #path: string

  constructor(path: string) {
    this.#path = path
  }

  /** The size of the file; 0 if the file is missing at present, or this account cannot access it. */
  get total(): number {
    try {
      return statSync(this.#path).size
    } catch {
      return 0
    }
  }

  /** Up to `length` bytes from `from` on. If the range is too long for one answer, only its end is read. */
  read(from: number, length: number): { readonly offset: number; readonly bytes: Uint8Array } {
    const end = Math.min(from + length, this.total)
    const offset = Math.max(from, end - MAX_BYTES)
    const bytes = Buffer.alloc(Math.max(0, end - offset))
    if (bytes.length === 0) return { offset, bytes }
    let file: number | undefined
    try {
      file = openSync(this.#path, 'r')
      return { offset, bytes: bytes.subarray(0, readSync(file, bytes, 0, bytes.length, offset)) }
    } catch {
      // The file has been removed meanwhile, or this account may not read it.
      return { offset, bytes: new Uint8Array() }
    } finally {
      if (file !== undefined) closeSync(file)
    }
  }
}
