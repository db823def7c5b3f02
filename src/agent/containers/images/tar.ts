// The entries of tar archives. tar-reader.ts reads archives, and tar-writer.ts writes the entries anew for the tar(1) that unpacks,
// so tar(1) only sees headers that were understood and checked.
//
// Names are bytes and need not be UTF-8. They are kept in strings with one character a byte (latin1).

import { UserError } from '../../../base/errors.ts'

export const BLOCK = 512

export type EntryType = 'file' | 'link' | 'symlink' | 'device' | 'directory' | 'fifo'

export interface TarHeader {
  readonly name: string
  readonly type: EntryType
  readonly linkName: string
  readonly mode: number
  readonly uid: number
  readonly gid: number
  /** Size of the data that follows. For a sparse file this excludes the holes. */
  readonly size: number
  /** Seconds since 1970, negative for earlier times. */
  readonly mtime: number
  /** The fraction of a second, to be added to `mtime`. */
  readonly nanoseconds?: number
  readonly xattrs: ReadonlyMap<string, Buffer>
  readonly sparse?: Sparse
}

/** A file with holes, which the archive leaves out. */
export interface Sparse {
  /** Size of the file with its holes. */
  readonly size: number
  /** Offset and length of each part that the archive has, in order. */
  readonly parts: readonly (readonly [offset: number, length: number])[]
}

export const XATTR = 'SCHILY.xattr.'
export const SPARSE = 'GNU.sparse.'

export const damaged = (why: string): UserError =>
  new UserError('invalid_value', `the archive is damaged: ${why}`)

/** Size of the data in the archive, with the padding to whole blocks. */
export const padded = (size: number): number => Math.ceil(size / BLOCK) * BLOCK
