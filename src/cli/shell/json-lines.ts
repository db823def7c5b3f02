// Task output for `--json`: one object per line.

import { show } from './output.ts'
import type { Print } from '../client/follower.ts'

const LINE_END = 0x0a
/** A longer line is printed in parts. */
const MAX_BYTES = 64 * 1024

export class JsonLines {
  readonly #partialLines = new Map<string, Buffer>()

  /** Prints what is added to a file. */
  printer(file: string): Print {
    return async bytes => {
      let rest = Buffer.concat([this.#partialLines.get(file) ?? Buffer.alloc(0), bytes])
      for (;;) {
        const end = rest.indexOf(LINE_END)
        if (end === -1 && rest.length < MAX_BYTES) break
        this.#print(file, end === -1 ? rest : rest.subarray(0, end))
        rest = end === -1 ? Buffer.alloc(0) : rest.subarray(end + 1)
      }
      this.#partialLines.set(file, rest)
    }
  }

  /** Prints last lines without a line ending. */
  end(): void {
    for (const [file, rest] of this.#partialLines) if (rest.length > 0) this.#print(file, rest)
    this.#partialLines.clear()
  }

  #print(file: string, line: Buffer): void {
    show(true, { file, line: line.toString() }, () => '')
  }
}
