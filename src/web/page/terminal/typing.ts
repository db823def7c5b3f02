// Typed text on its way to the master: one request at a time, so that none overtakes another. The next one takes all that was typed meanwhile.

/** The master takes 64 KiB at once; a character has up to three bytes here. */
const MAX_AT_ONCE = 16 * 1024
/** A longer paste would be on its way for minutes. */
const MAX_WAITING = 4 * 1024 * 1024

/** Facts that go with the text: the size of the window, and how much output has been shown. */
export interface Facts {
  readonly rows?: number
  readonly columns?: number
  readonly shown?: number
}

/** Resolves to an error message, or to undefined on success. */
export type Send = (text: string, facts: Facts) => Promise<string | undefined>

export class Typing {
  readonly #send: Send
  readonly #failed: (why: string) => void
  #text = ''
  #facts: Facts | undefined
  #isBusy = false

  constructor(send: Send, failed: (why: string) => void) {
    this.#send = send
    this.#failed = failed
  }

  type(text: string): void {
    if (this.#text.length + text.length > MAX_WAITING) {
      return this.#failed('The input is too long. Copy it into a file in the task instead.')
    }
    this.#text += text
    void this.#go()
  }

  tell(facts: Facts): void {
    this.#facts = { ...this.#facts, ...facts }
    void this.#go()
  }

  async #go(): Promise<void> {
    if (this.#isBusy) return
    this.#isBusy = true
    while (this.#text !== '' || this.#facts) {
      const [text, facts] = [this.#text.slice(0, endOfPart(this.#text)), this.#facts]
      this.#text = this.#text.slice(text.length)
      this.#facts = undefined
      const why = await this.#send(text, facts ?? {})
      if (why === undefined) continue
      // Drops the remaining input: without the lost part it could do something unintended.
      this.#text = ''
      this.#failed(why)
    }
    this.#isBusy = false
  }
}

/** Where the next part ends: never inside a surrogate pair. */
function endOfPart(text: string): number {
  if (text.length <= MAX_AT_ONCE) return text.length
  const last = text.charCodeAt(MAX_AT_ONCE - 1)
  return last >= 0xd800 && last < 0xdc00 ? MAX_AT_ONCE - 1 : MAX_AT_ONCE
}
