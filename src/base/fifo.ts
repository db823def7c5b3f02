// A queue that stays fast at any length. `Array.shift` moves all remaining items once an array is large.

/** The array is compacted only after at least this many items have been taken from its front. */
const COMPACT_AT = 1_024

/** Items leave in the order in which they came. Adding and taking one takes the same time in a queue of any length. */
export class Fifo<T> implements Iterable<T> {
  #items: (T | undefined)[] = []
  #head = 0

  get length(): number {
    return this.#items.length - this.#head
  }

  push(item: T): void {
    this.#items.push(item)
  }

  /** Takes the oldest item. Undefined if there is none. */
  shift(): T | undefined {
    if (this.length === 0) return undefined
    const item = this.#items[this.#head]
    this.#items[this.#head++] = undefined
    if (this.length === 0) this.clear()
    else if (this.#head >= COMPACT_AT && this.#head >= this.length) {
      this.#items = this.#items.slice(this.#head)
      this.#head = 0
    }
    return item
  }

  clear(): void {
    this.#items = []
    this.#head = 0
  }

  /** The items that wait, the oldest first. */
  [Symbol.iterator](): IterableIterator<T> {
    return (this.#items.slice(this.#head) as T[])[Symbol.iterator]()
  }
}
