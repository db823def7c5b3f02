// Interleaves the output of several instances, prefixing each line with the instance's name.

import type { Print } from '../client/follower.ts'
import { clean } from '../shell/table.ts'
import { write } from '../shell/write.ts'

export interface Printers {
  printer(name: string): Print
  end(): void
}

/** Prints only complete lines, so that instances never mix within a line. */
export class NamedLines implements Printers {
  readonly #partialLines = new Map<string, Buffer>()

  printer(name: string): Print {
    return bytes => {
      const all = Buffer.concat([this.#partialLines.get(name) ?? Buffer.alloc(0), bytes])
      const end = all.lastIndexOf(0x0a) + 1
      this.#partialLines.set(name, all.subarray(end))
      return end === 0 ? undefined : this.#write(name, all.subarray(0, end - 1).toString())
    }
  }

  end(): void {
    for (const [name, rest] of this.#partialLines)
      if (rest.length > 0) void this.#write(name, rest.toString())
    this.#partialLines.clear()
  }

  #write(name: string, text: string): unknown {
    const [id = '', stream] = name.split(' ')
    const start = `${clean(id)} | `
    const lines = text.split('\n').map(line => `${start}${line}\n`)
    return write(stream === 'stderr' ? process.stderr : process.stdout, Buffer.from(lines.join('')))
  }
}
