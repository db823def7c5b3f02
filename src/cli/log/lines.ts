// Writes lines to standard output or to a file at the reader's pace, since a log may be larger than the memory.

import { once } from 'node:events'
import { createWriteStream } from 'node:fs'
import type { Writable } from 'node:stream'
import { messageOf, UserError } from '../../base/errors.ts'

export class Lines {
  readonly #stream: Writable
  /** Error of the output file. `print` and `end` report it. */
  #failure: Error | undefined

  private constructor(stream: Writable) {
    this.#stream = stream
  }

  /** If the reader closes the pipe (`| head`), `runLog` ends the process. */
  static toOutput(): Lines {
    return new Lines(process.stdout)
  }

  /** Replaces an existing file. */
  static toFile(path: string): Lines {
    const lines = new Lines(createWriteStream(path))
    lines.#stream.on('error', error => (lines.#failure = error))
    return lines
  }

  /** Resolves when the next line can be printed. */
  async print(line: string): Promise<void> {
    this.#check()
    if (this.#stream.write(`${line}\n`)) return
    await once(this.#stream, 'drain').catch(() => this.#check())
  }

  /** Resolves when everything is written. */
  async end(): Promise<void> {
    await new Promise<void>(resolve => {
      const done = (): void => {
        this.#stream.off('error', done)
        resolve()
      }
      this.#stream.once('error', done)
      if (this.#stream === process.stdout) this.#stream.write('', done)
      else this.#stream.end(done)
    })
    this.#check()
  }

  #check(): void {
    if (!this.#failure) return
    throw new UserError(
      'not_permitted',
      `Failed to write the output file: ${messageOf(this.#failure)}.`,
      {
        hint: 'Choose another file, or free space on that disk.',
        cause: this.#failure,
      },
    )
  }
}
