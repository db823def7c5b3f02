// The output of a container whose output goes to files: whatever is added to these files from now on.

import type { Clock } from '../../actors/clock.ts'
import type { ReadResponse } from '../../messages/files.ts'
import type { Output, Outputs } from '../containers/spec/program-io.ts'

/** The pause before the next poll: short after new output, then longer and longer. */
const MIN_POLL_MS = 10
const MAX_POLL_MS = 200

export interface TailOptions {
  /** Reads through the actor `files`, in base64. */
  readonly read: (path: string, offset: number) => Promise<ReadResponse>
  readonly files: readonly { readonly stream: Output['stream']; readonly path: string }[]
  /** Whether the container runs, so that there may be more. */
  readonly isLive: () => boolean
  readonly clock: Pick<Clock, 'delay'>
}

interface Cursor {
  readonly stream: Output['stream']
  readonly path: string
  offset: number
}

/** Starts at the files' ends as of the first read. Ends when the container has ended. */
export class Tail implements Outputs {
  readonly #o: TailOptions
  #isStopped = false

  constructor(options: TailOptions) {
    this.#o = options
  }

  /** Stops the tail, because its reader has gone. */
  stop(): void {
    this.#isStopped = true
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Output> {
    const cursors: Cursor[] = []
    for (const { stream, path } of this.#o.files) {
      const end = await this.#o.read(path, -1)
      cursors.push({ stream, path, offset: end.ok ? end.offset : 0 })
    }
    for (let waitMs = MIN_POLL_MS; !this.#isStopped; ) {
      // Check before reading, so that the files are read once more after the container's end and no output is lost.
      const isLast = !this.#o.isLive()
      let isNew = false
      for (const cursor of cursors) {
        const data = await this.#readNext(cursor)
        if (data) {
          isNew = true
          yield { stream: cursor.stream, data }
        }
      }
      if (isLast && !isNew) return
      waitMs = isNew ? MIN_POLL_MS : Math.min(2 * waitMs, MAX_POLL_MS)
      if (!isNew) await new Promise<void>(resolve => this.#o.clock.delay(waitMs, resolve))
    }
  }

  async #readNext(cursor: Cursor): Promise<Uint8Array | undefined> {
    const answer = await this.#o.read(cursor.path, cursor.offset)
    if (!answer.ok) return undefined
    if ((answer.total ?? cursor.offset) < cursor.offset) {
      // The file was truncated or rotated: restart at its beginning.
      cursor.offset = 0
      return undefined
    }
    const data = Buffer.from(answer.data, 'base64')
    cursor.offset += data.length
    return data.length === 0 ? undefined : data
  }
}
