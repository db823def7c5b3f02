// A size-limited store of the last output of failed tasks. The framework that uses the most space
// loses its oldest record, so that one crash-looping framework cannot evict all others.

import * as v from 'valibot'
import { decode, encode } from '../../actors/wire/codec.ts'
import { RetainedOutput } from '../../messages/history.ts'
import { runKey } from './terminated-tasks.ts'

interface Entry {
  readonly run: string
  /** The encoded record: it takes less space that way, and is rarely read. */
  readonly bytes: Uint8Array
}

interface Share {
  bytes: number
  /** Records by task id, in the order in which they were added. */
  readonly entries: Map<string, Entry>
}

export class OutputStore {
  readonly maxBytes: number
  readonly #shares = new Map<string, Share>()
  #bytes = 0
  #count = 0

  constructor(maxBytes: number) {
    this.maxBytes = maxBytes
  }

  get bytes(): number {
    return this.#bytes
  }

  get size(): number {
    return this.#count
  }

  /** Adds a record, replacing that of an earlier run of the task. Returns the encoded record, for the journal. */
  add(output: RetainedOutput): Uint8Array {
    const bytes = encode(output)
    this.#put(output, bytes)
    return bytes
  }

  /** Adds a record from the journal. Undefined if it is damaged. */
  restore(bytes: Uint8Array): RetainedOutput | undefined {
    const output = read(bytes)
    if (output) this.#put(output, bytes)
    return output
  }

  find(frameworkId: string, taskId: string): RetainedOutput | undefined {
    const entry = this.#shares.get(frameworkId)?.entries.get(taskId)
    return entry && read(entry.bytes)
  }

  /** Whether there is a record of this run. */
  has(frameworkId: string, taskId: string, run: string): boolean {
    return this.#shares.get(frameworkId)?.entries.get(taskId)?.run === run
  }

  #put({ task }: RetainedOutput, bytes: Uint8Array): void {
    const frameworkId = task.framework_id.value
    const taskId = task.task_id.value
    this.#remove(frameworkId, taskId)
    let share = this.#shares.get(frameworkId)
    if (!share) this.#shares.set(frameworkId, (share = { bytes: 0, entries: new Map() }))
    share.entries.set(taskId, { run: runKey(task), bytes })
    share.bytes += bytes.length
    this.#bytes += bytes.length
    this.#count++
    while (this.#bytes > this.maxBytes) this.#evict()
  }

  #evict(): void {
    let largest: [id: string, share: Share] | undefined
    for (const each of this.#shares) {
      if (!largest || each[1].bytes > largest[1].bytes) largest = each
    }
    const [oldest] = largest![1].entries.keys()
    this.#remove(largest![0], oldest!)
  }

  #remove(frameworkId: string, taskId: string): void {
    const share = this.#shares.get(frameworkId)
    const entry = share?.entries.get(taskId)
    if (!share || !entry) return
    share.entries.delete(taskId)
    share.bytes -= entry.bytes.length
    this.#bytes -= entry.bytes.length
    this.#count--
    if (share.entries.size === 0) this.#shares.delete(frameworkId)
  }
}

function read(bytes: Uint8Array): RetainedOutput | undefined {
  try {
    const { success, output } = v.safeParse(RetainedOutput, decode(bytes))
    return success ? output : undefined
  } catch {
    return undefined
  }
}
