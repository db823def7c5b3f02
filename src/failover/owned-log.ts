// A replicated log with one writer: the process that leads. When another process has become the writer, all writes throw a
// `LostLeadershipError`, which ends this process.

import { type LogService, Reader, Writer } from '../log/log.ts'
import type { Ref } from '../actors/protocol.ts'
import { LostLeadershipError } from './leadership.ts'

/** A range of log positions, including both ends. It is empty if `end` is less than `begin`. */
export interface LogRange {
  readonly begin: number
  readonly end: number
}

/** Reads the entries of a range. Positions without an entry are left out. */
export type ReadEntries = (from: number, to: number) => Promise<readonly Uint8Array[]>

export interface OwnedLog {
  /** The positions that the local replica has learned so far. Other processes may have written more. */
  learned(): Promise<LogRange>
  /** Becomes the log's writer. Resolves to the positions of the whole log, all of which can then be read. */
  recover(): Promise<LogRange>
  readonly read: ReadEntries
  /** Resolves to the entry's position when a quorum has it on disk; rejects if this process is no longer the writer. */
  append(bytes: Uint8Array): Promise<number>
  /** Drops all entries below `position`. */
  truncate(position: number): Promise<void>
}

/** `kind`: the name of these processes in messages, as in `Leadership`. */
export function ownedLog(log: Ref<(typeof LogService)['entries']>, kind: string): OwnedLog {
  const writer = new Writer(log)
  const reader = new Reader(log)
  const still = (position: number | undefined): number => {
    if (position !== undefined) return position
    throw new LostLeadershipError(`another ${kind} has become the writer of the replicated log`)
  }
  return {
    learned: () => reader.learned(),
    recover: async () => {
      let end: number | undefined
      // `start` fails if there was a higher proposal, from the previous leader or from a recovering replica. This process has been
      // elected, so it tries again. The caller limits the time.
      while (end === undefined) end = await writer.start()
      return { begin: await reader.beginning(), end }
    },
    read: async (from, to) => (await reader.read(from, to)).map(entry => entry.bytes),
    append: async bytes => still(await writer.append(bytes)),
    truncate: async position => {
      still(await writer.truncate(position))
    },
  }
}
