// History of completed tasks, for display after an agent restart. Nothing else needs these records:
// they are dropped if the disk is full or too slow.

import * as v from 'valibot'
import type { Clock } from '../../actors/clock.ts'
import { checked } from '../../base/checked.ts'
import { seconds } from '../../base/duration.ts'
import { messageOf } from '../../base/errors.ts'
import { type Logger, rateLimited } from '../../base/log.ts'
import { FrameworkInfo } from '../../messages/framework.ts'
import { message, text } from '../../messages/schema.ts'
import { ExecutorInfo, Task } from '../../messages/task.ts'
import type { CheckpointDisk } from '../machine/disk/checkpoint-disk.ts'
import { pastTasksDir } from '../machine/disk/meta-paths.ts'
import { ExecutorRecord } from './records.ts'
import { fromLines, toLine } from './lines.ts'

/** A new file is begun at `PART_BYTES`, and `PARTS` files are kept. */
const PART_BYTES = 64 * 1024
const PARTS = 32
const MAX_WAITING = 1_000_000
const WARNING_INTERVAL_MS = seconds(30)

/** A task, with the run of the executor that had it. */
export const PastTask = message({
  framework: FrameworkInfo,
  executor: ExecutorInfo,
  kind: ExecutorRecord.entries.kind,
  container_id: text,
  task: Task,
})
export type PastTask = v.InferOutput<typeof PastTask>

export interface PastTasksOptions {
  readonly disk: CheckpointDisk
  readonly workDir: string
  readonly clock: Clock
  readonly log: Logger
}

interface Part {
  readonly directory: string
  readonly number: number
  bytes: number
}

export class PastTasks {
  readonly #o: PastTasksOptions
  readonly #limitWarnings: ReturnType<typeof rateLimited>
  #waiting = ''
  #isWriting = false
  #part: Part | undefined

  constructor(options: PastTasksOptions) {
    this.#o = options
    this.#limitWarnings = rateLimited(() => options.clock.now(), WARNING_INTERVAL_MS)
  }

  add(agentId: string, record: PastTask): void {
    if (this.#waiting.length <= MAX_WAITING) this.#waiting += toLine(record)
    if (!this.#isWriting) void this.#write(pastTasksDir(this.#o.workDir, agentId))
  }

  async #write(directory: string): Promise<void> {
    this.#isWriting = true
    try {
      while (this.#waiting !== '') {
        const lines = this.#waiting
        this.#waiting = ''
        await this.#append(directory, lines)
      }
    } catch (error) {
      // The file may end with half a line.
      this.#part = undefined
      this.#limitWarnings(repeats => {
        const fields = { error: messageOf(error), ...repeats }
        this.#o.log.warn(fields, 'failed to store completed tasks')
      })
    } finally {
      this.#isWriting = false
    }
  }

  async #append(directory: string, lines: string): Promise<void> {
    const { disk } = this.#o
    const bytes = Buffer.byteLength(lines)
    const part = this.#part
    if (part?.directory === directory && part.bytes < PART_BYTES) {
      await disk.writeAt(`${directory}/${part.number}`, part.bytes, lines, false)
      part.bytes += bytes
      return
    }
    const before = await partsIn(disk, directory)
    const number = (before.at(-1) ?? 0) + 1
    await disk.write(`${directory}/${number}`, lines)
    this.#part = { directory, number, bytes }
    for (const old of before) {
      if (old <= number - PARTS) await disk.remove(`${directory}/${old}`)
    }
  }
}

/** Reads the records of an agent's ended tasks, the oldest first. Damaged files are left out. */
export async function readPastTasks(
  disk: CheckpointDisk,
  workDir: string,
  agentId: string,
): Promise<readonly PastTask[]> {
  const directory = pastTasksDir(workDir, agentId)
  const found: PastTask[] = []
  for (const number of await partsIn(disk, directory)) {
    try {
      const { values } = fromLines((await disk.read(`${directory}/${number}`)) ?? '')
      for (const value of values) found.push(checked(PastTask, value))
    } catch {
      // A damaged file only shortens the list of ended tasks.
    }
  }
  return found
}

async function partsIn(disk: CheckpointDisk, directory: string): Promise<readonly number[]> {
  const names = await disk.list(directory)
  return names
    .filter(name => /^\d{1,15}$/.test(name))
    .map(Number)
    .toSorted((one, other) => one - other)
}
