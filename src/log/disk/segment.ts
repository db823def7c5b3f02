// Reads one segment, and tells a torn tail from damage. Pure.
//
//   <work_dir>/replicated_log/
//   ├── segment-00000000000000000007.log      closed: never written again
//   ├── segment-00000000000000000007.index    where its values are (segment-index.ts); made again if it is missing
//   ├── segment-00000000000000000008.log      closed
//   ├── segment-00000000000000000008.index
//   ├── segment-00000000000000000009.log      the last: batches are appended here
//   └── lock-<pid>-…                          a socket of the process that writes the log (lock-file.ts)
//
// The first batch of a segment restates everything before it, except the values. So a replica reads only the last
// segment. Behind the last batch there may be zeros: space that is reserved in advance.
//
// A batch that cannot be read is
// - a *torn tail*, if it is in the last segment and no valid batch lies behind it. A crash interrupted the write. It
//   was never synced, so nobody was told of it, and it may be cut. (If the disk flips a bit in the very last batch
//   after the sync, that looks the same. So when nothing else is to be written, a `sealed` record is written, which can safely be lost
//   in that way.)
// - *damage* in every other case: the batch was synced before the ones behind it were written.

import { Checksums } from './checksums.ts'
import {
  batchLength,
  decodeBatch,
  decodeHeader,
  HEADER_BYTES,
  type SegmentHeader,
  type StoredRecord,
  UnknownFormatError,
} from './record.ts'
import { DamagedLogError, type StorageWarning } from './storage.ts'

const NAME = /^segment-(\d{20})\.log$/
const INDEX_NAME = /^segment-(\d{20})\.index$/
const ZEROS = Buffer.alloc(4096)

export function segmentName(sequence: number): string {
  return `segment-${String(sequence).padStart(20, '0')}.log`
}

/** The sequence in the name of a segment; undefined for any other file. */
export function sequenceOf(name: string): number | undefined {
  const digits = NAME.exec(name)?.[1]
  return digits === undefined ? undefined : Number(digits)
}

/** The sequences of the segments among these file names, in order. */
export function sequencesIn(names: readonly string[]): number[] {
  return names.flatMap(name => sequenceOf(name) ?? []).sort((a, b) => a - b)
}

export function indexName(sequence: number): string {
  return `segment-${String(sequence).padStart(20, '0')}.index`
}

/** The sequence in the name of an index; undefined for any other file. */
export function indexedSequenceOf(name: string): number | undefined {
  const digits = INDEX_NAME.exec(name)?.[1]
  return digits === undefined ? undefined : Number(digits)
}

export interface SegmentScan {
  /** Absent if the header itself is torn. Then the segment holds nothing. */
  readonly header?: SegmentHeader
  /** The segment is whole up to this byte. A torn tail may follow. */
  readonly validBytes: number
  /** Present if there is a torn tail. */
  readonly warning?: StorageWarning
}

/**
 * Reads a segment from `bytes`, its whole content, and passes the records of each batch to `visit`, with the batch's
 * offset and length. `last`: whether it is the log's last segment, the only one that may have a torn tail. If the
 * segment is damaged, throws `DamagedLogError` after it has visited all batches before the damage.
 */
export function scanSegment(
  file: string,
  bytes: Buffer,
  sequence: number,
  last: boolean,
  visit: (records: readonly StoredRecord[], offset: number, length: number) => void,
): SegmentScan {
  const header = readHeader(file, bytes, sequence)
  const end = endOfData(bytes)
  let offset = header ? HEADER_BYTES : 0
  while (header && offset < end) {
    const length = batchLength(bytes, sequence, offset)
    if (length === undefined) break
    visit(readBatch(file, bytes.subarray(offset, offset + length), offset), offset, length)
    offset += length
  }
  const validBytes = offset
  // The last batch may itself end in zeros.
  if (header && validBytes >= end) return { header, validBytes }
  if (!last) {
    throw new DamagedLogError(
      file,
      validBytes,
      'the rest is unreadable, although later segments exist',
    )
  }
  const behind = findBatch(
    bytes,
    sequence,
    Math.max(HEADER_BYTES, validBytes + (header ? 1 : 0)),
    end,
  )
  if (behind !== undefined) {
    throw new DamagedLogError(
      file,
      validBytes,
      `the batch has a wrong checksum or length, and valid records follow at byte ${behind}`,
    )
  }
  const cutBytes = Math.max(0, end - validBytes)
  // A crash between creating a segment and writing to it leaves it empty. Nothing was lost, so there is no warning.
  if (cutBytes === 0) return { validBytes }
  const message =
    `${file} ends in ${cutBytes} bytes, from byte ${validBytes} on, of a write that was not completed ` +
    `before a crash; they are left out. Nothing that was acknowledged was in them.`
  return {
    ...(header && { header }),
    validBytes,
    warning: { file, offset: validBytes, cutBytes, message },
  }
}

/** Whether a segment has at least one whole batch. */
export function hasBatches(bytes: Buffer, sequence: number): boolean {
  return batchLength(bytes, sequence, HEADER_BYTES) !== undefined
}

/** Where the zeros at the end of a segment begin. */
function endOfData(bytes: Buffer): number {
  let end = bytes.length
  while (
    end >= ZEROS.length &&
    bytes.compare(ZEROS, 0, ZEROS.length, end - ZEROS.length, end) === 0
  )
    end -= ZEROS.length
  while (end > 0 && bytes[end - 1] === 0) end--
  return end
}

/**
 * The offset in [from, to) of the first valid batch. Checks every byte, because the length of a damaged batch is not to
 * be trusted, and any bytes of an entry may look like a length.
 */
function findBatch(bytes: Buffer, sequence: number, from: number, to: number): number | undefined {
  const checksums = new Checksums(bytes)
  for (let at = from; at < to; at++) {
    if (batchLength(bytes, sequence, at, checksums) !== undefined) return at
  }
  return undefined
}

/** Decodes the header at the beginning of a segment; undefined if it is not whole. */
export function readHeader(
  file: string,
  bytes: Buffer,
  sequence: number,
): SegmentHeader | undefined {
  let header: SegmentHeader | undefined
  try {
    header = decodeHeader(bytes)
  } catch (error) {
    throw asDamage(file, 0, error)
  }
  if (!header || header.sequence === sequence) return header
  const what = `its name says segment ${sequence}, its header segment ${header.sequence}`
  throw new DamagedLogError(file, 0, what)
}

function readBatch(file: string, batch: Buffer, offset: number): StoredRecord[] {
  try {
    return decodeBatch(batch)
  } catch (error) {
    throw asDamage(file, offset, error)
  }
}

function asDamage(file: string, offset: number, error: unknown): unknown {
  if (!(error instanceof UnknownFormatError)) return error
  return new DamagedLogError(
    file,
    offset,
    `${error.message}, which this version does not know (another version wrote it)`,
    { isForeign: true },
  )
}
