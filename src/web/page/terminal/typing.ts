// Sends terminal input to the master, one request at a time to preserve its order. Each request
// carries all input queued during the previous one.

/** The master accepts 64 KiB per request, and a UTF-16 code unit takes up to three bytes. */
const MAX_AT_ONCE = 16 * 1024
/** A longer paste would take minutes to send. */
const MAX_WAITING = 4 * 1024 * 1024

/** Sent along with the input: the window size, and how much output has been displayed. */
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

/** The end of the next chunk, which is never inside a surrogate pair. */
function endOfPart(text: string): number {
  if (text.length <= MAX_AT_ONCE) return text.length
  const last = text.charCodeAt(MAX_AT_ONCE - 1)
  return last >= 0xd800 && last < 0xdc00 ? MAX_AT_ONCE - 1 : MAX_AT_ONCE
}
