// Randomness that a test controls.

import { SeededRandom } from '../../src/base/random.ts'

/** Gives the numbers that it was loaded with, and 0.5 after them. It shuffles nothing. */
export class Dice extends SeededRandom {
  #throws: number[]

  constructor(...throws: readonly number[]) {
    super(1)
    this.#throws = [...throws]
  }

  load(...throws: readonly number[]): this {
    this.#throws = [...throws]
    return this
  }

  override next(): number {
    return this.#throws.shift() ?? 0.5
  }

  override shuffle<T>(members: readonly T[]): T[] {
    return [...members]
  }
}
