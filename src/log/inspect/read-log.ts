// Reads a log's directory for debugging, while its master runs or not. Takes no lock and changes nothing.

import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { UserError } from '../../base/errors.ts'
import type { Metadata, Position, Proposal, Value } from '../../messages/log.ts'
import { readGrowing, readIfExists } from '../disk/growing-file.ts'
import { checkNotPutAside, isMark } from '../disk/put-aside.ts'
import type { StoredRecord } from '../disk/record.ts'
import { scanSegment, segmentName, sequencesIn } from '../disk/segment.ts'
import { SegmentChain } from '../disk/segment-chain.ts'
import { DamagedLogError, type StorageWarning } from '../disk/storage.ts'

/** A replica's knowledge of one position. */
export type LogEntry = {
  readonly position: Position
  /** The highest proposal promised for the position. */
  readonly promised: Proposal
  /** The proposal under which the value was accepted. If only a promise was given, this and the value are absent. */
  readonly performed?: Proposal
  /** Whether the value is known to be chosen. Right before a crash a value may be chosen without the replica knowing it. */
  readonly learned: boolean
  /** Whether the position is truncated, and only still there because its segment is. */
  readonly truncated: boolean
} & Partial<Value>

/** A log at the time when it was read. */
export interface LogView {
  readonly metadata: Metadata
  /** The first position that is not truncated. */
  readonly begin: Position
  /** The last position of which anything is known; undefined for an empty log. */
  readonly end: Position | undefined
  /** A torn tail, which is left out. */
  readonly warnings: readonly StorageWarning[]
  /** Present if the log is damaged. Then the view shows what lies before the damage. */
  readonly damage?: DamagedLogError
  /**
   * The entries in [from, to], in order of position. Leaves out holes, and entries whose segment the running master has
   * removed meanwhile. Reads one segment at a time.
   */
  entries(range?: { readonly from?: Position; readonly to?: Position }): AsyncGenerator<LogEntry>
}

interface Known {
  promised: Proposal
  performed?: Proposal
  learned: boolean
  /** The record with the value. */
  place?: { readonly sequence: number; readonly offset: number; readonly nth: number }
}

/**
 * Reads `<work_dir>/replicated_log`. Rejects with a `UserError` if there is no log. If the log is damaged it resolves,
 * with the damage and what lies before it.
 */
export async function viewLog(directory: string): Promise<LogView> {
  const names = await listSegments(directory)
  const sequences = sequencesIn(names)
  const known = new Map<Position, Known>()
  const chain = new SegmentChain()
  const warnings: StorageWarning[] = []
  let metadata: Metadata = { status: 'EMPTY', promised: 0 }
  let begin: Position = 0
  let damage: DamagedLogError | undefined
  /** Everything below this position is learned. */
  let settledBelow: Position = 0

  /** For the position of each truncation: where the log begins once that truncation is learned. */
  const truncations = new Map<Position, Position>()
  const fold = (record: StoredRecord, place: NonNullable<Known['place']>): void => {
    switch (record.type) {
      case 'metadata':
        metadata = { status: record.status, promised: record.promised }
        return
      case 'promise':
        known.set(record.position, {
          learned: false,
          ...known.get(record.position),
          promised: record.promised,
        })
        return
      case 'write': {
        const { position, proposal, learned, value } = record
        const promised = Math.max(proposal, known.get(position)?.promised ?? 0)
        known.set(position, { promised, performed: proposal, learned, place })
        if (value.type === 'TRUNCATE') truncations.set(position, Math.min(value.to, position))
        else if (value.type === 'NOP' && value.tombstone) truncations.set(position, position + 1)
        else truncations.delete(position)
        if (learned) begin = Math.max(begin, truncations.get(position) ?? 0)
        return
      }
      case 'learned': {
        const entry = known.get(record.position)
        // The write was in a segment that is gone. Then nothing is known of the value.
        if (entry?.performed === record.proposal) entry.learned = true
        begin = Math.max(begin, truncations.get(record.position) ?? 0)
        return
      }
      case 'truncated':
        begin = Math.max(begin, record.begin)
        return
      case 'held': {
        // Repeats what is known, unless the segment that had it is gone.
        const { position, held } = record
        if (!known.has(position)) known.set(position, { promised: held.promised, learned: false })
        return
      }
      case 'settled':
        settledBelow = Math.max(settledBelow, record.below)
        return
      case 'membership':
      case 'home':
      case 'sealed':
      case 'released':
      case 'closed':
    }
  }
  try {
    checkNotPutAside(directory, names)
    for (const sequence of sequences) {
      const file = join(directory, segmentName(sequence))
      const last = sequence === sequences.at(-1)
      const bytes = await (last ? readGrowing(file, sequence) : readIfExists(file))
      // The running master has removed this segment since the directory was listed.
      if (!bytes && known.size === 0) continue
      const scan = chain.scan(file, bytes ?? Buffer.alloc(0), sequence, last, (records, offset) => {
        for (const [nth, record] of records.entries()) fold(record, { sequence, offset, nth })
      })
      if (scan.warning) warnings.push(scan.warning)
    }
    chain.check(directory)
  } catch (error) {
    if (!(error instanceof DamagedLogError)) throw error
    damage = error
  }

  const positions = [...known.keys()].sort((a, b) => a - b)
  const entries: LogView['entries'] = async function* ({
    from = 0,
    to = Number.MAX_SAFE_INTEGER,
  } = {}) {
    const segments = new SegmentReader(directory, sequences.at(-1))
    for (const position of positions) {
      if (position < from || position > to) continue
      const { promised, performed, learned, place } = known.get(position)!
      const value = place && (await segments.value(place))
      if (value === REMOVED) continue
      const truncated = position < begin
      yield {
        position,
        promised,
        ...(performed !== undefined && { performed }),
        learned: learned || position < settledBelow,
        truncated,
        ...value,
      }
    }
  }
  return { metadata, begin, end: positions.at(-1), warnings, ...(damage && { damage }), entries }
}

/** The range of positions that `readLog` reads, and a callback for a torn tail. */
export interface ReadLogOptions {
  /** First position, inclusive. */
  readonly from?: Position
  /** Last position, inclusive. */
  readonly to?: Position
  /** Called for a torn tail, before the first entry. */
  readonly onWarning?: (warning: StorageWarning) => void
}

/**
 * The entries of a log in order of position, for a simple loop. If the log is damaged, throws a `DamagedLogError` after
 * the last entry before the damage.
 */
export async function* readLog(
  directory: string,
  options: ReadLogOptions = {},
): AsyncGenerator<LogEntry> {
  const view = await viewLog(directory)
  for (const warning of view.warnings) options.onWarning?.(warning)
  yield* view.entries(options)
  if (view.damage) throw view.damage
}

/** The file names in a directory that holds a log. */
async function listSegments(directory: string): Promise<readonly string[]> {
  let names: readonly string[]
  try {
    names = await readdir(directory)
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException
    const kind =
      code === 'ENOENT' ? 'path_missing' : code === 'ENOTDIR' ? 'not_a_directory' : 'not_permitted'
    throw new UserError(kind, `No log can be read from ${directory}: ${message}.`, {
      hint: 'Give the work_dir of a master, such as --work_dir=/var/lib/mesos.',
      cause: error,
    })
  }
  if (sequencesIn(names).length > 0 || names.some(isMark)) return names
  throw new UserError(
    'not_found',
    `There is no log in ${directory}: it has no file segment-….log.`,
    {
      hint: 'A master writes its log to <work_dir>/replicated_log, unless it runs with --registry=in_memory.',
    },
  )
}

/** The position is truncated, and its segment was removed after `viewLog`. */
const REMOVED = 'given back'

/** Reads values. Keeps one segment in memory, because consecutive entries mostly lie in the same one. */
class SegmentReader {
  readonly #directory: string
  readonly #lastSequence: number | undefined
  #sequence: number | undefined
  #isGone = false
  readonly #batches = new Map<number, readonly StoredRecord[]>()

  constructor(directory: string, lastSequence: number | undefined) {
    this.#directory = directory
    this.#lastSequence = lastSequence
  }

  async value(place: NonNullable<Known['place']>): Promise<Value | typeof REMOVED> {
    if (this.#sequence !== place.sequence) await this.#load(place.sequence)
    if (this.#isGone) return REMOVED
    const record = this.#batches.get(place.offset)?.[place.nth]
    if (record?.type === 'write') return record.value
    const file = join(this.#directory, segmentName(place.sequence))
    throw new DamagedLogError(file, place.offset, 'a batch that was just read is now unreadable')
  }

  async #load(sequence: number): Promise<void> {
    const file = join(this.#directory, segmentName(sequence))
    const bytes = await readIfExists(file)
    this.#batches.clear()
    this.#sequence = sequence
    // A master removes the oldest segments first: so this one was removed if the first one left is a later one.
    const [first = 0] = bytes ? [] : sequencesIn(await listSegments(this.#directory))
    this.#isGone = first > sequence
    if (!bytes) return
    try {
      scanSegment(file, bytes, sequence, sequence === this.#lastSequence, (records, offset) => {
        this.#batches.set(offset, records)
      })
    } catch (error) {
      // Everything before the damage was read, and no entry lies behind it.
      if (!(error instanceof DamagedLogError)) throw error
    }
  }
}
