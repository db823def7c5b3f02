// An output file that never exceeds its maximum size. Runs in the log writer.
//
// The directory belongs to a task, which can change its content at any moment, while the log writer may be root. This is safe because:
//
// - The directory is opened once, before the task runs. Names are looked up only in this descriptor (`/proc/self/fd/N/…`).
// - A file is either new (O_EXCL follows no link) or a regular file with a single name, so it is not another file of the host.
// - A rename moves whatever has the name, and follows no link.
// - If the task blocks the rename, for example by a directory, the file is truncated. The maximum size holds, and only the task
//   loses output.

import {
  closeSync,
  constants,
  fchownSync,
  fstatSync,
  ftruncateSync,
  openSync,
  renameSync,
  unlinkSync,
  writeSync,
} from 'node:fs'
import { codeOf } from '../../../base/errors.ts'
import { OUTPUT_FLAGS, OUTPUT_MODE } from '../../machine/disk/output-files.ts'
import type { Rotation } from './rotation.ts'

/** Without O_NONBLOCK the open would hang if the task put a FIFO there. */
const FLAGS = OUTPUT_FLAGS | constants.O_NONBLOCK
const NEWLINE = 0x0a
/** Tries to create a file: the task may create something under the same name between two tries. */
const MAX_TRIES = 3

export interface RotatingFileOptions {
  /** Descriptor of the directory, and the file's name in it. */
  readonly directory: number
  readonly name: string
  readonly owner: { readonly uid: number; readonly gid: number } | undefined
  readonly rotation: Rotation
  /** Called once for each kind of error. */
  readonly warn: (why: string) => void
}

export class RotatingFile {
  readonly #o: RotatingFileOptions
  #file: number | undefined
  #sizeBytes = 0
  readonly #warned = new Set<string>()

  constructor(options: RotatingFileOptions) {
    this.#o = options
    this.#attempt('opened', () => this.#open())
  }

  /** Output that cannot be written is lost, as for a program that writes to a full disk. The container never waits for the disk. */
  write(bytes: Uint8Array): void {
    let rest = bytes
    while (rest.length > 0) {
      if (this.#file === undefined && !this.#attempt('opened', () => this.#open())) return
      const roomBytes = this.#o.rotation.maxBytes - this.#sizeBytes
      const part = rest.subarray(0, this.#cut(rest, roomBytes))
      if (part.length > 0 && !this.#attempt('written', () => this.#append(part))) return
      rest = rest.subarray(part.length)
      if (rest.length > 0 && !this.#rotate()) return
    }
  }

  close(): void {
    if (this.#file !== undefined) closeSync(this.#file)
    this.#file = undefined
  }

  /** How many of the bytes go into the remaining room. Lines stay whole where possible. */
  #cut(bytes: Uint8Array, roomBytes: number): number {
    if (bytes.length <= roomBytes) return bytes.length
    if (roomBytes <= 0) return 0
    const line = bytes.lastIndexOf(NEWLINE, roomBytes - 1) + 1
    // A line that fits into a file goes whole into the next file. A longer line has to be cut anyway.
    const isLong = bytes.indexOf(NEWLINE) === -1 && bytes.length > this.#o.rotation.maxBytes
    if (line > 0) return line
    return this.#sizeBytes === 0 || isLong ? roomBytes : 0
  }

  #append(bytes: Uint8Array): void {
    for (let done = 0; done < bytes.length; ) {
      const written = writeSync(this.#file!, bytes, done)
      done += written
      this.#sizeBytes += written
    }
  }

  /** Makes room by a new file, or by truncation. Returns whether there is room. */
  #rotate(): boolean {
    const { keep } = this.#o.rotation
    if (keep > 0 && this.#attempt('rotated', () => this.#shift(keep))) {
      this.close()
      return this.#attempt('created', () => this.#make())
    }
    return this.#attempt('truncated', () => {
      ftruncateSync(this.#file!, 0)
      this.#sizeBytes = 0
    })
  }

  #shift(keep: number): void {
    const { name } = this.#o
    for (let n = keep - 1; n >= 0; n--) {
      const from = n === 0 ? name : `${name}.${n}`
      try {
        renameSync(this.#path(from), this.#path(`${name}.${n + 1}`))
      } catch (error) {
        if (codeOf(error) !== 'ENOENT') throw error
      }
    }
  }

  #open(): void {
    try {
      const file = openSync(this.#path(this.#o.name), FLAGS & ~constants.O_CREAT)
      const stat = fstatSync(file)
      if (stat.isFile() && stat.nlink === 1) {
        this.#file = file
        this.#sizeBytes = stat.size
        return
      }
      closeSync(file)
    } catch {
      // There is no file, or the name belongs to something that cannot be opened.
    }
    this.#make()
  }

  #make(): void {
    const { name, owner } = this.#o
    const path = this.#path(name)
    for (let tries = 1; ; tries++) {
      try {
        const file = openSync(path, FLAGS | constants.O_EXCL, OUTPUT_MODE)
        if (owner) fchownSync(file, owner.uid, owner.gid)
        this.#file = file
        this.#sizeBytes = 0
        return
      } catch (error) {
        if (codeOf(error) !== 'EEXIST' || tries === MAX_TRIES) throw error
        unlinkSync(path)
      }
    }
  }

  #path(name: string): string {
    return `/proc/self/fd/${this.#o.directory}/${name}`
  }

  #attempt(what: string, act: () => void): boolean {
    try {
      act()
      return true
    } catch (error) {
      const why = `'${this.#o.name}' could not be ${what}: ${codeOf(error) ?? String(error)}`
      if (!this.#warned.has(why)) this.#o.warn(why)
      this.#warned.add(why)
      return false
    }
  }
}
