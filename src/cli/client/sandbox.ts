// The sandbox of a task, read from its agent through the master.

import { UserError } from '../../base/errors.ts'
import type { FileInfo } from '../../messages/files.ts'
import { taskDirectory } from '../../messages/sandbox-path.ts'
import { browseThrough, readThrough } from './agent-files.ts'
import type { Server } from './caller.ts'
import { Follower, type Print, type ReadFile, STEP_BYTES } from './follower.ts'
import { containerOf, type WholeTask } from './whole-task.ts'

/** Maximum number of concurrent reads of one file. */
const AHEAD = 4

export class Sandbox {
  readonly task: WholeTask
  /** Reads a file, given its path relative to the sandbox. */
  readonly read: ReadFile
  readonly #master: () => Server
  readonly #top: string

  /**
   * `master` returns the leading master, which may change while a file is followed. `readSaved`
   * replaces `read` if the sandbox is unavailable.
   */
  constructor(master: () => Server, task: WholeTask, readSaved?: ReadFile) {
    this.task = task
    this.#master = master
    this.#top = directoryOf(task)
    const read = readThrough(master, task.slave_id)
    this.read =
      readSaved ?? ((path, offset, lengthBytes) => read(this.#pathOf(path), offset, lengthBytes))
  }

  /** The entries of a directory, by their paths in the sandbox; none if `path` is a file. Throws a `UserError` if it does not exist. */
  async list(path: string): Promise<readonly FileInfo[]> {
    const top = this.#pathOf('')
    const found = await browseThrough(this.#master(), this.task.slave_id, this.#pathOf(path))
    if (!found) throw this.missing(path)
    return found.map(file => ({ ...file, path: file.path.slice(top.length) }))
  }

  /** Length of a file. Throws a `UserError` if it does not exist. */
  async sizeOf(path: string): Promise<number> {
    const end = await this.read(path, -1, 0)
    if (!end) throw this.missing(path)
    return end.offset
  }

  /** Prints a file up to the length that it has now. */
  async copy(path: string, print: Print): Promise<void> {
    const size = await this.sizeOf(path)
    const parts: Promise<Uint8Array>[] = []
    for (let at = 0; at < size || parts.length > 0; at += STEP_BYTES) {
      if (at < size) {
        const part = this.#part(path, at, Math.min(STEP_BYTES, size - at))
        // Avoids an unhandled rejection. The error is thrown when this part is awaited.
        part.catch(() => {})
        parts.push(part)
      }
      if (parts.length === AHEAD || at + STEP_BYTES >= size) await print(await parts.shift()!)
    }
  }

  /** Prints the last `lines` lines of a file and its rotated predecessors; by default all. */
  async tail(path: string, print: Print, lines?: number): Promise<void> {
    const follower = new Follower(path, this.read, print)
    const bytes = await follower.seek(lines)
    if (bytes === undefined) throw this.missing(path)
    await follower.catchUp(bytes)
  }

  missing(path: string): UserError {
    const { id, state } = this.task
    if (path === '' || state === 'TASK_STAGING') {
      const why = state === 'TASK_STAGING' ? 'has not started yet' : 'no longer has a sandbox'
      return new UserError('not_found', `Task '${id}' ${why}.`)
    }
    return new UserError(
      'not_found',
      `There is no file '${path}' in the sandbox of task '${id}'.`,
      {
        hint: `To list its files: mesos ls ${id}`,
      },
    )
  }

  async #part(path: string, offset: number, lengthBytes: number): Promise<Uint8Array> {
    const piece = await this.read(path, offset, lengthBytes)
    return Buffer.from(piece?.data ?? '', 'base64')
  }

  #pathOf(path: string): string {
    return `${this.#top}/${path}`
  }
}

function directoryOf(task: WholeTask): string {
  return taskDirectory({
    frameworkId: task.framework_id,
    executorId: task.executor_id,
    taskId: task.id,
    container: containerOf(task),
  })
}
