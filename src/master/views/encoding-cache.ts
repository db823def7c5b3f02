// Caches records in encoded form, because the cluster state is polled often and most records do not
// change.

import { joined, Runs } from './compound.ts'

/** An encoded message: JSON as text, protobuf as bytes. */
export type Piece = string | Uint8Array

interface Entry {
  sources: readonly unknown[]
  piece: Piece
  /** Whether the record is the last of a run. It stays so, wherever in a list the record is. */
  readonly isLast: boolean
  /** The run that ended with this record when it was last sent. */
  run?: { readonly number: number; readonly pieces: readonly Piece[]; readonly bytes: Uint8Array }
}

/** Lists are cached in runs of about this many records. Only the runs with a changed record are joined again. */
const RUN = 64

export class EncodingCache<T extends object> {
  readonly #entries = new WeakMap<T, Entry>()
  #count = 0

  /**
   * The encoded record. `sources` are all values that the encoding depends on: `encode` is called again when one of them is not identical to before.
   * So nobody has to report that a record has changed. The caller may reuse the array.
   */
  of(record: T, sources: readonly unknown[], encode: () => Piece): Piece {
    return this.#entry(record, sources, encode).piece
  }

  /** Makes the value of a repeated field, to which records are added one by one. `number`: as in `Field`. */
  list(number: number): CachedList<T> {
    let pieces: Piece[] = []
    const runs: Uint8Array[] = []
    return {
      add: (record, sources, encode) => {
        const entry = this.#entry(record, sources, encode)
        pieces.push(entry.piece)
        if (!entry.isLast) return
        const { run } = entry
        if (run && run.number === number && areSame(run.pieces, pieces)) {
          runs.push(run.bytes)
          pieces.length = 0
          return
        }
        const bytes = joined(number, pieces)
        entry.run = { number, pieces, bytes }
        runs.push(bytes)
        pieces = []
      },
      end: () => {
        if (pieces.length > 0) runs.push(joined(number, pieces))
        return new Runs(runs)
      },
    }
  }

  #entry(record: T, sources: readonly unknown[], encode: () => Piece): Entry {
    const cached = this.#entries.get(record)
    if (cached && areSame(cached.sources, sources)) return cached
    const copy = sources.slice()
    const piece = encode()
    if (cached) {
      cached.sources = copy
      cached.piece = piece
      return cached
    }
    const entry = { sources: copy, piece, isLast: ++this.#count % RUN === 0 }
    this.#entries.set(record, entry)
    return entry
  }
}

export interface CachedList<T> {
  /** As `EncodingCache.of`. */
  add(record: T, sources: readonly unknown[], encode: () => Piece): void
  end(): Runs
}

function areSame(before: readonly unknown[], now: readonly unknown[]): boolean {
  if (before.length !== now.length) return false
  for (let i = 0; i < now.length; i++) if (before[i] !== now[i]) return false
  return true
}
