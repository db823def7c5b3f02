// Resources of the whole cluster: the denominators of shares.

import type { Quantities } from '../../resources/quantities.ts'

/** Amounts in a fixed order of names. The order of frameworks is computed so often that maps would be too slow. */
export type Vector = readonly number[]

/** Shares are recomputed for all clients when a total has changed by more than this fraction. */
const TOLERANCE = 0.01

export class Totals {
  readonly #places = new Map<string, number>()
  readonly #vectors = new WeakMap<Quantities, Vector>()
  readonly #exact: number[] = []
  readonly #rounded: number[] = []
  /** Changes with the totals that `rounded` returns. */
  version = 0

  change(scalars: Quantities, sign: 1 | -1): void {
    this.vector(scalars).forEach((milli, i) => {
      const now = (this.#exact[i] ?? 0) + sign * milli
      this.#exact[i] = now
      const before = this.#rounded[i] ?? 0
      if (now === before || (now > 0 && Math.abs(now - before) <= before * TOLERANCE)) return
      this.#rounded[i] = now
      this.version++
    })
  }

  /** The same amounts as a vector. */
  vector(scalars: Quantities): Vector {
    const cached = this.#vectors.get(scalars)
    if (cached) return cached
    for (const name of scalars.keys()) {
      if (!this.#places.has(name)) this.#places.set(name, this.#places.size)
    }
    const vector = Array.from(this.#places.keys(), name => scalars.get(name) ?? 0)
    this.#vectors.set(scalars, vector)
    return vector
  }

  get exact(): Vector {
    return this.#exact
  }

  /** At most `TOLERANCE` away from the exact totals. In a large cluster one agent more or less changes nothing. */
  get rounded(): Vector {
    return this.#rounded
  }

  /**
   * For each resource: `fraction` of its total (at least `least`), minus `a` and `b`. The result may be negative. Resources without a total are left
   * out.
   */
  partAbove(fraction: number, a: Vector, b: Vector, least: Quantities): Map<string, number> {
    const left = new Map<string, number>()
    for (const [name, i] of this.#places) {
      const total = this.#exact[i] ?? 0
      const part = Math.max(Math.round(total * fraction), least.get(name) ?? 0)
      if (total > 0) left.set(name, part - (a[i] ?? 0) - (b[i] ?? 0))
    }
    return left
  }

  /** A vector's amounts by name. */
  named(vector: Vector): Quantities {
    return new Map(
      Array.from(this.#places).flatMap(([name, i]) => (vector[i] ? [[name, vector[i]]] : [])),
    )
  }

  /** The given fraction of each total. */
  part(fraction: number): Quantities {
    return new Map(
      Array.from(this.#places, ([name, i]) => [name, Math.ceil((this.#exact[i] ?? 0) * fraction)]),
    )
  }
}

/** The largest of the amounts, each as a fraction of its total. `more` is added to the amounts. */
export function dominantShare(amounts: Vector, totals: Vector, more: Vector = NONE): number {
  let share = 0
  for (let i = 0; i < totals.length; i++) {
    const total = totals[i]!
    if (total <= 0) continue
    const part = ((amounts[i] ?? 0) + (more[i] ?? 0)) / total
    if (part > share) share = part
  }
  return share
}

const NONE: Vector = []
