// The end of a process' own log, which operators read over HTTP. It is kept in memory, because the process may not know where its log is written.

/** How much of the log is kept. */
const MAX_BYTES = 4 * 1024 * 1024

export class LogTail {
  #lines: { readonly text: string; readonly endsAt: number }[] = []
  /** How many of `#lines` are dropped already. They are removed many at a time, since each removal moves all that follow. */
  #dropped = 0
  /** How long the whole log is, in bytes. */
  total = 0

  write(line: string): void {
    this.total += Buffer.byteLength(line)
    this.#lines.push({ text: line, endsAt: this.total })
    while (this.total - this.#lines[this.#dropped]!.endsAt > MAX_BYTES) this.#dropped++
    if (this.#dropped * 2 < this.#lines.length) return
    this.#lines = this.#lines.slice(this.#dropped)
    this.#dropped = 0
  }

  /**
   * Up to `length` bytes from `offset` on, counted from the beginning of the log. If that part is gone, the answer begins with the
   * oldest line that is left.
   */
  read(offset: number, length: number): { readonly offset: number; readonly bytes: Uint8Array } {
    const texts: string[] = []
    let begin: number | undefined
    for (let i = this.#firstAfter(offset); i < this.#lines.length; i++) {
      const { text, endsAt } = this.#lines[i]!
      begin ??= endsAt - Buffer.byteLength(text)
      texts.push(text)
      if (endsAt >= Math.max(offset, begin) + length) break
    }
    if (begin === undefined) return { offset, bytes: new Uint8Array() }
    const from = Math.max(offset, begin)
    const bytes = Buffer.from(texts.join('')).subarray(from - begin, from - begin + length)
    return { offset: from, bytes }
  }

  /** The index of the first line that ends after `offset`. */
  #firstAfter(offset: number): number {
    let [low, high] = [this.#dropped, this.#lines.length]
    while (low < high) {
      const middle = (low + high) >> 1
      if (this.#lines[middle]!.endsAt > offset) high = middle
      else low = middle + 1
    }
    return low
  }
}
