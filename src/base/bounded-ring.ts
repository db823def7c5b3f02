// A list that keeps only its last items, such as the completed tasks and frameworks that a master still shows.

import { assert } from './assert.ts'

/** The last `capacity` items, oldest first. Pushing one more drops the oldest, in constant time. */
export class BoundedRing<T> implements Iterable<T> {
  readonly capacity: number
  readonly #items: T[] = []
  /** Index of the oldest item once the ring is full. */
  #start = 0

  /** With a `capacity` of 0, nothing is ever kept. */
  constructor(capacity: number) {
    assert(Number.isSafeInteger(capacity) && capacity >= 0, 'capacity is a natural number')
    this.capacity = capacity
  }

  get size(): number {
    return this.#items.length
  }

  /** Adds the newest item. Returns the item that was dropped for it, if any (`item` itself at capacity 0). */
  push(item: T): T | undefined {
    if (this.capacity === 0) return item
    if (this.#items.length < this.capacity) {
      this.#items.push(item)
      return undefined
    }
    const oldest = this.#items[this.#start]
    this.#items[this.#start] = item
    this.#start = (this.#start + 1) % this.capacity
    return oldest
  }

  /** The item at an index. The oldest is at 0; a negative index counts from the newest, as in `Array.at`. */
  at(index: number): T | undefined {
    const from = index < 0 ? this.#items.length + index : index
    if (from < 0 || from >= this.#items.length) return undefined
    return this.#items[(this.#start + from) % this.#items.length]
  }

  /** The newest item for which `passes` returns true. */
  findLast(passes: (item: T) => boolean): T | undefined {
    for (let i = this.#items.length - 1; i >= 0; i--) {
      const item = this.at(i)!
      if (passes(item)) return item
    }
    return undefined
  }

  /** Inserts items in order of `time`; the ring must already be in that order. Returns the oldest items, which were dropped to make room. */
  merge(items: readonly T[], time: (item: T) => number): readonly T[] {
    const all = [...this.toArray(), ...items].sort((one, other) => time(one) - time(other))
    this.clear()
    const dropped = all.splice(0, Math.max(0, all.length - this.capacity))
    this.#items.push(...all)
    return dropped
  }

  /** Removes all items for which `passes` returns true. Returns whether there was any. */
  remove(passes: (item: T) => boolean): boolean {
    const kept = this.toArray().filter(item => !passes(item))
    if (kept.length === this.#items.length) return false
    this.clear()
    this.#items.push(...kept)
    return true
  }

  toArray(): T[] {
    return [...this.#items.slice(this.#start), ...this.#items.slice(0, this.#start)]
  }

  [Symbol.iterator](): IterableIterator<T> {
    return this.toArray()[Symbol.iterator]()
  }

  clear(): void {
    this.#items.length = 0
    this.#start = 0
  }
}
