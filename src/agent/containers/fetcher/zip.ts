// Reads zip archives, and passes them on as tar archives, whose entries are checked like those of any other tar archive.

import { open } from 'node:fs/promises'
import { Readable } from 'node:stream'
import { crc32 } from 'node:zlib'
import { type Entry, getFileNameLowLevel, type ZipFile } from 'yauzl'
import { UserError } from '../../../base/errors.ts'
import { decompressWithCommand, decompressed, type SpawnCommand } from '../images/compression.ts'
import { type EntryType, padded, type TarHeader } from '../images/tar.ts'
import { END_OF_ARCHIVE, headerBlocks } from '../images/tar-writer.ts'
import { programAt } from '../../machine/programs.ts'
import { openZip } from './zip-bounds.ts'

const IS_UTF8 = 0x800
const UNICODE_PATH = 0x7075
/** Systems on which a name may contain a backslash, and is bytes: Unix, BeOS, macOS. */
const UNIX_LIKE: readonly number[] = [3, 16, 19, 30]
const TYPE_BITS = 0o170000
const TYPES: Readonly<Record<number, EntryType>> = { 0o040000: 'directory', 0o120000: 'symlink' }
/** Linux' limit for a path. */
const MAX_LINK = 4096

const DEFLATE64 = 9
/** Compression methods whose data begins with its own magic bytes: bzip2, zstd (two numbers) and xz. */
const METHODS_WITH_MAGIC: readonly number[] = [12, 20, 93, 95]

/** Yields a tar archive. Throws if the file is not a zip archive, or is damaged or encrypted. `start` runs programs that decompress. */
export async function* tarOfZip(path: string, start: SpawnCommand): AsyncGenerator<Buffer> {
  const file = await open(path, 'r')
  // The file is closed after all streams that read from it, also if the reader of the archive gives up.
  try {
    const zip = await openZip(file)
    for await (const entry of zip.eachEntry()) yield* tarOfEntry(zip, entry, start)
    yield END_OF_ARCHIVE
  } finally {
    await file.close()
  }
}

async function* tarOfEntry(
  zip: ZipFile,
  entry: Entry,
  start: SpawnCommand,
): AsyncGenerator<Buffer> {
  const name = nameOf(entry)
  const mode = entry.externalFileAttributes >>> 16
  const type = name.endsWith('/') ? 'directory' : (TYPES[mode & TYPE_BITS] ?? 'file')
  const data = verifiedData(zip, entry, name, start)
  const linkName = type === 'symlink' ? await linkTarget(data, name) : ''
  const size = type === 'file' ? entry.uncompressedSize : 0
  yield headerBlocks({ ...baseHeader(entry, mode, type), name, linkName, size })
  if (type !== 'file') return
  yield* data
  yield Buffer.alloc(padded(size) - size)
}

function baseHeader(
  entry: Entry,
  mode: number,
  type: EntryType,
): Omit<TarHeader, 'name' | 'linkName'> {
  const seconds = Math.floor(entry.getLastModDate().getTime() / 1000)
  // Many programs write no mode.
  const permissions = mode === 0 ? (type === 'directory' ? 0o755 : 0o644) : mode & 0o7777
  const mtime = Number.isFinite(seconds) ? seconds : 0
  return { type, mode: permissions, uid: 0, gid: 0, size: 0, mtime, xattrs: new Map() }
}

/**
 * The name as bytes, one character a byte. A flag or an extra field may mark the name as UTF-8. Other names are bytes of the system that
 * made the archive. Programs for Windows and DOS should write them in code page 437, but some write UTF-8, which other texts hardly ever
 * look like.
 */
function nameOf({ versionMadeBy, generalPurposeBitFlag: flags, ...entry }: Entry): string {
  const { fileNameRaw: raw, extraFields } = entry
  const isUnix = UNIX_LIKE.includes(versionMadeBy >> 8)
  const isKnown = (flags & IS_UTF8) !== 0 || isUnix || isUtf8(raw)
  const hasField = extraFields.some(({ id }) => id === UNICODE_PATH)
  const bytes =
    isKnown && !hasField
      ? raw
      : Buffer.from(getFileNameLowLevel(isKnown ? flags | IS_UTF8 : flags, raw, extraFields, true))
  const name = bytes.toString('latin1')
  return isUnix ? name : name.replaceAll('\\', '/')
}

function isUtf8(bytes: Buffer): boolean {
  try {
    new TextDecoder('utf-8', { fatal: true }).decode(bytes)
    return true
  } catch {
    return false
  }
}

async function* verifiedData(
  zip: ZipFile,
  entry: Entry,
  name: string,
  start: SpawnCommand,
): AsyncGenerator<Buffer> {
  const { uncompressedSize: size } = entry
  let sum = 0
  let length = 0
  for await (const chunk of await openEntry(zip, entry, shown(name), start)) {
    sum = crc32(chunk, sum)
    length += chunk.length
    if (length > size) break
    yield chunk
    // All bytes have arrived. The checksum decides whether they are right, not the decompressor's exit status.
    if (length === size) break
  }
  if (length !== size || sum !== entry.crc32)
    throw new Error(`'${shown(name)}' in the archive is damaged`)
}

async function openEntry(
  zip: ZipFile,
  entry: Entry,
  name: string,
  start: SpawnCommand,
): Promise<AsyncIterable<Buffer>> {
  const { compressionMethod: method } = entry
  if (entry.isEncrypted()) {
    throw new UserError(
      'invalid_value',
      `'${name}' in the archive is encrypted, which is not supported`,
    )
  }
  if (entry.canDecodeFileData()) return zip.openReadStreamPromise(entry)
  const raw = (): Promise<Readable> => zip.openReadStreamPromise(entry, { decodeFileData: false })
  if (METHODS_WITH_MAGIC.includes(method))
    return decompressed(await raw(), start, `'${name}' in the archive`)
  if (method === DEFLATE64 && programAt('funzip') !== undefined) {
    return decompressWithCommand(await withHeader(raw()), () => start('funzip', []), 'funzip')
  }
  throw new UserError(
    'not_implemented',
    `'${name}' in the archive uses the unsupported compression method ${method}`,
  )
}

/** Puts a zip header before the data, because funzip(1) reads only a stream that looks like an archive with one file. */
async function withHeader(data: Promise<Readable>): Promise<Readable> {
  const header = Buffer.alloc(30)
  header.write('PK\x03\x04', 'latin1')
  header.writeUInt16LE(21, 4)
  header.writeUInt16LE(DEFLATE64, 8)
  const stream = await data
  const bytes = async function* (): AsyncGenerator<Buffer> {
    yield header
    yield* stream
  }
  return Readable.from(bytes(), { objectMode: false })
}

async function linkTarget(data: AsyncIterable<Buffer>, name: string): Promise<string> {
  let text = ''
  for await (const chunk of data) {
    text += chunk.toString('latin1')
    if (text.length > MAX_LINK) throw new Error(`the link '${shown(name)}' is too long`)
  }
  return text
}

const shown = (name: string): string => Buffer.from(name, 'latin1').toString().slice(0, 200)
