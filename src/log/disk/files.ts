// The file system as a storage needs it. This is the real one; the simulator has one that loses what was not synced
// (sim/virtual-disk.ts).

import { randomBytes } from 'node:crypto'
import { constants, open, readdir, readFile, rename, rm, stat } from 'node:fs/promises'
import { type Lock, lockDirectory, makeDirectory } from './lock-file.ts'

/** An open file. Node's `FileHandle` fits this interface. */
export interface LogFile {
  read(
    into: Uint8Array,
    offset: number,
    length: number,
    position: number,
  ): Promise<{ readonly bytesRead: number }>
  write(
    bytes: Uint8Array,
    offset: number,
    length: number,
    position: number,
  ): Promise<{ readonly bytesWritten: number }>
  truncate(sizeBytes: number): Promise<void>
  /** Resolves when everything written is on disk and survives a power loss. */
  datasync(): Promise<void>
  close(): Promise<void>
}

export type OpenFlags = 'r' | 'r+' | 'w+'

/** All methods reject, or throw, with the system's errors. */
export interface LogFiles {
  /** Makes a directory, but not its parent. Returns whether it was missing. */
  makeDirectory(path: string): boolean
  /** Keeps other processes from writing in the directory. */
  lock(directory: string): Promise<Lock>
  list(directory: string): Promise<readonly string[]>
  readFile(path: string): Promise<Buffer>
  /**
   * `isDurable`: each write resolves when it is on disk, as if `datasync` had followed, and rejects with the errors of
   * either.
   */
  open(path: string, flags: OpenFlags, how?: { readonly isDurable: boolean }): Promise<LogFile>
  remove(path: string): Promise<void>
  /** Moves a file within one directory, or into a directory below it. */
  rename(from: string, to: string): Promise<void>
  /** The file's size in bytes. */
  size(path: string): Promise<number>
  /** Resolves when the entries of a directory are on disk. */
  syncDirectory(path: string): Promise<void>
  /** An id that no other replica has. */
  newId(): string
}

const { O_RDONLY, O_RDWR, O_CREAT, O_TRUNC } = constants
const MODES = { r: O_RDONLY, 'r+': O_RDWR, 'w+': O_RDWR | O_CREAT | O_TRUNC }

export const systemFiles: LogFiles = {
  makeDirectory,
  lock: lockDirectory,
  list: readdir,
  readFile: path => readFile(path),
  // With O_DSYNC a durable write takes one trip through the thread pool, and not a second one for the sync.
  open: (path, flags, how) => open(path, how?.isDurable ? MODES[flags] | constants.O_DSYNC : flags),
  remove: rm,
  rename,
  size: async path => (await stat(path)).size,
  async syncDirectory(path) {
    const handle = await open(path, 'r')
    try {
      await handle.sync()
    } finally {
      await handle.close()
    }
  },
  newId: () => randomBytes(16).toString('hex'),
}
