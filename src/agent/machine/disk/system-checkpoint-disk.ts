// Checkpoints on this host's disk.
//
// Checkpoints have to outlive the agent's process, and anything that the kernel has accepted does. Only the agent's identity is also
// synced, to outlive a loss of power: tasks do not survive a loss of power anyway, and the master learns from the agent which ones are
// gone.

import { readdirSync, readFileSync, statSync } from 'node:fs'
import { mkdir, open, readlink, rename, rm, symlink } from 'node:fs/promises'
import { dirname } from 'node:path'
import { codeOf } from '../../../base/errors.ts'
import type { Trash } from './trash.ts'
import type { CheckpointDisk } from './checkpoint-disk.ts'

/** Checkpoints have the environments and secrets of tasks. */
const OWNER_ONLY = 0o600

export class SystemDisk implements CheckpointDisk {
  readonly #trash: Pick<Trash, 'take'>
  #made = 0

  constructor(trash: Pick<Trash, 'take'>) {
    this.#trash = trash
  }

  async write(
    path: string,
    text: string,
    { durable = false }: { readonly durable?: boolean } = {},
  ): Promise<void> {
    const temporary = this.#temporary(path)
    try {
      await this.#writeNew(temporary, text, durable)
    } catch (error) {
      if (codeOf(error) !== 'ENOENT') throw error
      await mkdir(dirname(path), { recursive: true })
      await this.#writeNew(temporary, text, durable)
    }
    await rename(temporary, path)
    if (!durable) return
    const directory = await open(dirname(path), 'r')
    try {
      await directory.sync()
    } finally {
      await directory.close()
    }
  }

  async writeAt(path: string, at: number, text: string, cut: boolean): Promise<void> {
    const file = at === 0 ? await open(path, 'w', OWNER_ONLY) : await open(path, 'r+')
    try {
      if (cut) await file.truncate(at)
      const bytes = Buffer.from(text)
      for (let done = 0; done < bytes.length; ) {
        const { bytesWritten } = await file.write(bytes, done, bytes.length - done, at + done)
        done += bytesWritten
      }
    } finally {
      await file.close()
    }
  }

  // Checkpoints are read before the agent serves anybody, and there may be thousands of small files. So they are read synchronously: a trip
  // to another thread for each would take longer than all the rest. Half of the files do not exist; a stat first takes a tenth of the time
  // of a failed read.
  read(path: string): Promise<string | undefined> {
    const isThere = (): boolean => statSync(path, { throwIfNoEntry: false }) !== undefined
    return unlessMissing(async () => (isThere() ? readFileSync(path, 'utf8') : undefined))
  }

  async list(path: string): Promise<readonly string[]> {
    return (await unlessMissing(async () => readdirSync(path))) ?? []
  }

  /** The trash takes a directory away in one step: half of a checkpoint would be read as a state that never existed. */
  remove(path: string): Promise<void> {
    return this.#trash.take(path)
  }

  async link(path: string, target: string): Promise<void> {
    await mkdir(dirname(path), { recursive: true })
    const temporary = this.#temporary(path)
    await rm(temporary, { force: true })
    await symlink(target, temporary)
    await rename(temporary, path)
  }

  readLink(path: string): Promise<string | undefined> {
    return unlessMissing(() => readlink(path))
  }

  async #writeNew(path: string, text: string, durable: boolean): Promise<void> {
    const file = await open(path, 'w', OWNER_ONLY)
    try {
      await file.writeFile(text)
      if (durable) await file.sync()
    } finally {
      await file.close()
    }
  }

  /** A new name for each write, since two writes to the same path may overlap. */
  #temporary(path: string): string {
    return `${path}.${process.pid}.${this.#made++}.new`
  }
}

async function unlessMissing<T>(act: () => Promise<T>): Promise<T | undefined> {
  try {
    return await act()
  } catch (error) {
    if (codeOf(error) === 'ENOENT') return undefined
    throw error
  }
}
