// Reads every file of a log, damaged ones too, and reports what is in each and everything that is wrong. (`viewLog` stops at
// the first damage.) Takes no lock and changes nothing.

import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import type { Position } from '../../messages/log.ts'
import { readGrowing, readIfExists } from '../disk/growing-file.ts'
import { HistoryCheck } from './history-check.ts'
import { checkNotPutAside } from '../disk/put-aside.ts'
import type { StoredRecord } from '../disk/record.ts'
import { type Place, SegmentIndex } from '../disk/segment-index.ts'
import { indexName, scanSegment, segmentName, sequencesIn } from '../disk/segment.ts'
import { DamagedLogError } from '../disk/storage.ts'

/** A fault, and its place in a file. */
export interface Fault {
  readonly file: string
  /** In bytes. */
  readonly offset: number
  readonly message: string
}

export interface SegmentSurvey {
  readonly file: string
  readonly sequence: number
  /** Size of the file. Zeros at its end are space that was reserved in advance. */
  readonly fileBytes: number
  /** The file can be read up to this byte. */
  readonly validBytes: number
  /** Number of bytes after `validBytes` that belong to an incomplete write. */
  readonly tornBytes: number
  /** Number of batches. A batch is what was synced together. */
  readonly batches: number
  readonly records: number
  /** The first and the last position that its promises, writes and learned notices are about; absent if it has none. */
  readonly first?: Position
  readonly last?: Position
  /** Absent if the header cannot be read. */
  readonly replicaId?: string
}

export interface LogSurvey {
  readonly segments: readonly SegmentSurvey[]
  /** The damage found: the first synced but unreadable byte of each segment, missing segments, and indexes with wrong entries. */
  readonly damages: Fault[]
  /** Records that no acceptor may write: the first hundred. */
  readonly breaches: readonly Fault[]
}

const MAX_VIOLATIONS = 100

/** Reads one segment at a time. Leaves out segments that the running master removes meanwhile. */
export async function surveyLog(directory: string): Promise<LogSurvey> {
  const names = await readdir(directory)
  const sequences = sequencesIn(names)
  const check = new HistoryCheck()
  const segments: SegmentSurvey[] = []
  const damages: Fault[] = attempt(() => checkNotPutAside(directory, names))
  const breaches: Fault[] = []
  for (const [index, sequence] of sequences.entries()) {
    const file = join(directory, segmentName(sequence))
    const last = sequence === sequences.at(-1)
    const bytes = await (last ? readGrowing(file, sequence) : readIfExists(file))
    if (!bytes) {
      check.missed()
      continue
    }
    const before = sequences[index - 1] ?? sequence - 1
    if (before !== sequence - 1) {
      const message = `${file} exists, but the previous segment, ${segmentName(sequence - 1)}, is missing.`
      damages.push({ file, offset: 0, message })
      check.missed()
    }
    const places = new Map<Position, Place>()
    const { survey, damage } = surveySegment(
      { file, bytes, sequence, last },
      (batch, offset, length) => {
        for (const [nth, record] of batch.entries()) {
          if (record.type === 'write') places.set(record.position, { offset, length, nth })
        }
        for (const message of check.add(batch)) {
          if (breaches.length < MAX_VIOLATIONS) breaches.push({ file, offset, message })
        }
      },
    )
    segments.push(survey)
    if (damage) {
      damages.push(damage)
      check.missed()
    } else if (!last) damages.push(...(await checkIndex(directory, survey, places)))
  }
  return { segments, damages, breaches }
}

function surveySegment(
  segment: {
    readonly file: string
    readonly bytes: Buffer
    readonly sequence: number
    readonly last: boolean
  },
  visit: (batch: readonly StoredRecord[], offset: number, length: number) => void,
): { readonly survey: SegmentSurvey; readonly damage?: Fault } {
  const { file, bytes, sequence, last } = segment
  let [batches, records, validBytes, tornBytes] = [0, 0, 0, 0]
  let [least, most] = [Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY]
  let replicaId: string | undefined
  const [damage] = attempt(() => {
    const scan = scanSegment(file, bytes, sequence, last, (batch, offset, length) => {
      batches++
      records += batch.length
      visit(batch, offset, length)
      for (const record of batch) {
        if (!('position' in record)) continue
        least = Math.min(least, record.position)
        most = Math.max(most, record.position)
      }
    })
    validBytes = scan.validBytes
    tornBytes = scan.warning?.cutBytes ?? 0
    replicaId = scan.header?.replicaId
  })
  const survey = {
    file,
    sequence,
    fileBytes: bytes.length,
    validBytes: damage?.offset ?? validBytes,
    tornBytes,
    batches,
    records,
    ...(most >= least && { first: least, last: most }),
    ...(replicaId !== undefined && { replicaId }),
  }
  return { survey, ...(damage && { damage }) }
}

/** An index that is missing or damaged is no fault: it is made again. An index with a correct checksum is trusted, so it must be right. */
async function checkIndex(
  directory: string,
  { sequence, validBytes }: SegmentSurvey,
  places: ReadonlyMap<Position, Place>,
): Promise<Fault[]> {
  const file = join(directory, indexName(sequence))
  const bytes = await readIfExists(file)
  const read = bytes && SegmentIndex.decode(bytes, sequence)
  if (!read) return []
  const wrong = (what: string): Fault[] => [
    { file, offset: 0, message: `${file} is wrong: ${what}.` },
  ]
  const { sizeBytes } = read.summary
  if (sizeBytes !== validBytes)
    return wrong(`it says that its segment has ${sizeBytes} bytes, but that has ${validBytes}`)
  for (const [position, { offset, nth }] of places) {
    const place = read.index.find(position)
    if (place?.offset !== offset || place.nth !== nth)
      return wrong(`position ${position} is not where it says`)
  }
  return []
}

/** Runs `run`, and returns the damage that it found. */
function attempt(run: () => void): Fault[] {
  try {
    run()
    return []
  } catch (error) {
    if (!(error instanceof DamagedLogError)) throw error
    return [faultOf(error)]
  }
}

export function faultOf({ file, offset, message }: DamagedLogError): Fault {
  return { file, offset, message }
}
