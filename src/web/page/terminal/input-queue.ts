// Sends terminal input to the master, one request at a time to preserve its order. Each request
// carries all input queued during the previous one.

/** The master accepts 64 KiB per request, and a UTF-16 code unit takes up to three bytes. */
const MAX_CHUNK = 16 * 1024
/** A longer paste would take minutes to send. */
const MAX_QUEUED = 4 * 1024 * 1024

/** Sent along with the input: the window size, and how much output has been displayed. */
export interface Metadata {
  readonly rows?: number
  readonly columns?: number
  readonly shown?: number
}

/** Resolves to an error message, or to undefined on success. */
export type Send = (text: string, metadata: Metadata) => Promise<string | undefined>

export class InputQueue {
  readonly #send: Send
  readonly #failed: (why: string) => void
  #text = ''
  #metadata: Metadata | undefined
  #isBusy = false

  constructor(send: Send, failed: (why: string) => void) {
    this.#send = send
    this.#failed = failed
  }

  type(text: string): void {
    if (this.#text.length + text.length > MAX_QUEUED) {
      return this.#failed('The input is too long. Copy it into a file in the task instead.')
    }
    this.#text += text
    void this.#flush()
  }

  report(metadata: Metadata): void {
    this.#metadata = { ...this.#metadata, ...metadata }
    void this.#flush()
  }

  async #flush(): Promise<void> {
    if (this.#isBusy) return
    this.#isBusy = true
    while (this.#text !== '' || this.#metadata) {
      const [text, metadata] = [this.#text.slice(0, chunkEnd(this.#text)), this.#metadata]
      this.#text = this.#text.slice(text.length)
      this.#metadata = undefined
      const why = await this.#send(text, metadata ?? {})
      if (why === undefined) continue
      // Drops the remaining input: without the lost part it could do something unintended.
      this.#text = ''
      this.#failed(why)
    }
    this.#isBusy = false
  }
}

/** The end of the next chunk, which is never inside a surrogate pair. */
function chunkEnd(text: string): number {
  if (text.length <= MAX_CHUNK) return text.length
  const last = text.charCodeAt(MAX_CHUNK - 1)
  return last >= 0xd800 && last < 0xdc00 ? MAX_CHUNK - 1 : MAX_CHUNK
}
