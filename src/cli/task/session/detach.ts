// Ctrl-p Ctrl-q: detaches from a program without ending it.

const CTRL_P = 0x10
const CTRL_Q = 0x11

/** Looks for the two keys in the input, even if they come in different pieces. */
export class Detach {
  #isHeld = false
  isDone = false

  /** Returns the input to pass on. A Ctrl-p is held back until the next key. */
  take(typed: Uint8Array): Uint8Array {
    const out: number[] = []
    for (const key of typed) {
      if (this.isDone) break
      if (this.#isHeld && key === CTRL_Q) {
        this.isDone = true
        break
      }
      if (this.#isHeld) out.push(CTRL_P)
      this.#isHeld = key === CTRL_P
      if (!this.#isHeld) out.push(key)
    }
    return Uint8Array.from(out)
  }
}
