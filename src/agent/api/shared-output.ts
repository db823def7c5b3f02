// The output of a session: for the client that started it, and for other clients that attach to it (ATTACH_CONTAINER_OUTPUT).

import type { Output, Outputs } from '../containers/spec/program-io.ts'

/** An attached client with more unread output is disconnected: the session does not wait for it. */
const MAX_UNREAD_BYTES = 1024 * 1024

/** Iterating this object reads the program's output. Only that reader can make the program wait. */
export class SharedOutput implements Outputs {
  readonly #source: Outputs
  readonly #followers = new Set<Follower>()

  constructor(source: Outputs) {
    this.#source = source
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Output> {
    try {
      for await (const output of this.#source) {
        for (const follower of this.#followers) follower.take(output)
        yield output
      }
    } finally {
      for (const follower of this.#followers) follower.end()
    }
  }

  /** A stream of the program's output from this moment on. */
  follow(): Follower {
    const follower = new Follower(() => this.#followers.delete(follower))
    this.#followers.add(follower)
    return follower
  }
}

class Follower implements Outputs {
  readonly #onClose: () => void
  #unread: Output[] = []
  #bytes = 0
  #isClosed = false
  #wake = (): void => {}

  constructor(onClose: () => void) {
    this.#onClose = onClose
  }

  take(output: Output): void {
    this.#bytes += output.data.length
    if (this.#bytes > MAX_UNREAD_BYTES) return this.end()
    this.#unread.push(output)
    this.#wake()
  }

  /** There is nothing more to come, or nobody reads any more. */
  end(): void {
    this.#isClosed = true
    this.#onClose()
    this.#wake()
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Output> {
    for (;;) {
      const all = this.#unread
      this.#unread = []
      this.#bytes = 0
      yield* all
      if (this.#unread.length > 0) continue
      if (this.#isClosed) return
      await new Promise<void>(resolve => (this.#wake = resolve))
    }
  }
}
