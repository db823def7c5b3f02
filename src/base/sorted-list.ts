// A list that stays sorted while items are added and removed. A binary search finds the place of an item, and only one short piece of the list is
// shifted.

/** A piece with more items is split. */
const MAX_PIECE_LENGTH = 512

export class SortedList<T> {
  /** The list in consecutive pieces; no piece is empty. */
  readonly #pieces: T[][] = []
  readonly #compare: (a: T, b: T) => number
  #size = 0

  constructor(compare: (a: T, b: T) => number) {
    this.#compare = compare
  }

  get size(): number {
    return this.#size
  }

  add(item: T): void {
    this.#size++
    const at = this.#pieceOf(item)
    const piece = this.#pieces[at]
    if (!piece) return void this.#pieces.push([item])
    piece.splice(this.#placeIn(piece, item), 0, item)
    if (piece.length > MAX_PIECE_LENGTH)
      this.#pieces.splice(at + 1, 0, piece.splice(MAX_PIECE_LENGTH / 2))
  }

  /** Removes one item that compares as equal. Returns whether there was any. */
  remove(item: T): boolean {
    const at = this.#pieceOf(item)
    const piece = this.#pieces[at]
    if (!piece) return false
    const place = this.#placeIn(piece, item)
    if (place === piece.length || this.#compare(piece[place]!, item) !== 0) return false
    piece.splice(place, 1)
    if (piece.length === 0) this.#pieces.splice(at, 1)
    this.#size--
    return true
  }

  slice(offset: number, limit: number): T[] {
    const found: T[] = []
    let skipped = 0
    for (const piece of this.#pieces) {
      if (found.length >= limit) break
      const from = Math.max(0, offset - skipped)
      if (from < piece.length) found.push(...piece.slice(from, from + limit - found.length))
      skipped += piece.length
    }
    return found
  }

  /** Number of items that pass the test. These items must come before all others in the list. */
  countFirst(passes: (item: T) => boolean): number {
    let count = 0
    for (const piece of this.#pieces) {
      if (passes(piece.at(-1)!)) count += piece.length
      else return count + firstIndex(piece, item => !passes(item))
    }
    return count
  }

  *[Symbol.iterator](): IterableIterator<T> {
    for (const piece of this.#pieces) yield* piece
  }

  /** The first piece that ends with this item or a later one; the last piece if there is none. */
  #pieceOf(item: T): number {
    const at = firstIndex(this.#pieces, piece => this.#compare(piece.at(-1)!, item) >= 0)
    return Math.max(0, Math.min(at, this.#pieces.length - 1))
  }

  #placeIn(piece: readonly T[], item: T): number {
    return firstIndex(piece, other => this.#compare(other, item) >= 0)
  }
}

/** Binary search: the index of the first item that passes, or the length if none does. All items after that one must pass, too. */
function firstIndex<T>(items: readonly T[], passes: (item: T) => boolean): number {
  let low = 0
  let high = items.length
  while (low < high) {
    const middle = (low + high) >> 1
    if (passes(items[middle]!)) high = middle
    else low = middle + 1
  }
  return low
}
