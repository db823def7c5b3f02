// Encodes and decodes the registry's entries in the replicated log, and replays them into a registry.

import * as v from 'valibot'
import { describeIssue } from '../../base/checked.ts'
import { decode, encode } from '../../actors/wire/codec.ts'
import { type Entry, type Operation, PackedEntry, SnapshotItems } from './operations.ts'
import { Registry } from './registry.ts'

/** Number of agents in one piece of a snapshot. Encoding a piece takes a few milliseconds. */
const PIECE = 500

/** Encodes an entry. In version 2 a snapshot's lists are split into pieces, each encoded by itself. */
export function encodeEntry(entry: Entry): Uint8Array {
  const { snapshot } = entry
  if (entry.version === 1 || !snapshot) return encode(entry)
  const packed = {
    ...snapshot,
    agents: inPieces(snapshot.agents),
    unreachable: inPieces(snapshot.unreachable),
    gone: inPieces(snapshot.gone),
  }
  return encode({ ...entry, snapshot: packed })
}

/** Decodes an entry, but not the pieces of its snapshot. Throws an `Error` that says what is wrong with the entry. */
export function openEntry(bytes: Uint8Array): PackedEntry {
  return checked(PackedEntry, bytes)
}

/** Decodes a snapshot piece by piece, so that the process can do other work in between. Throws like `openEntry`. */
export function* unpack(entry: PackedEntry): Generator<undefined, Entry> {
  if (entry.version === 1 || !entry.snapshot) return entry as Entry
  const { agents, unreachable, gone } = entry.snapshot
  const snapshot = {
    ...entry.snapshot,
    agents: yield* unpackAll(SnapshotItems.agents, agents),
    unreachable: yield* unpackAll(SnapshotItems.departed, unreachable),
    gone: yield* unpackAll(SnapshotItems.departed, gone),
  }
  return { ...entry, snapshot }
}

/** Decodes a whole entry. Throws an `Error` that says what is wrong with the entry. */
export function decodeEntry(bytes: Uint8Array): Entry {
  const reading = unpack(openEntry(bytes))
  for (;;) {
    const { done, value } = reading.next()
    if (done) return value
  }
}

function inPieces(items: readonly unknown[]): Uint8Array[] {
  const pieces: Uint8Array[] = []
  for (let i = 0; i < items.length; i += PIECE) pieces.push(encode(items.slice(i, i + PIECE)))
  return pieces
}

function* unpackAll<T>(
  schema: v.GenericSchema<unknown, T[]>,
  pieces: readonly Uint8Array[],
): Generator<undefined, T[]> {
  const items: T[] = []
  for (const piece of pieces) {
    for (const item of checked(schema, piece)) items.push(item)
    yield
  }
  return items
}

function checked<T>(schema: v.GenericSchema<unknown, T>, bytes: Uint8Array): T {
  // No limit here: an entry of version 1 may contain a large cluster. Agents' data is limited when they are admitted.
  const found = v.safeParse(schema, decode(bytes, Number.POSITIVE_INFINITY))
  if (found.success) return found.output
  throw new Error(`not a registry entry: ${describeIssue(found.issues)}`)
}

/** A replayed operation, and whether it changed the registry. */
export interface Applied {
  readonly operation: Operation
  readonly changed: boolean
}

/** The registry at one position of the log. `apply` moves it forward by one entry. */
export class Replay {
  registry = new Registry()
  /** Number of operations since the log began, including those before a snapshot. */
  sequence = 0

  /** Applies an entry. No operation fails here, because entries contain only operations that were applied before the write. */
  apply(entry: Entry): readonly Applied[] {
    if (entry.snapshot) {
      this.registry = Registry.of(entry.snapshot)
      this.sequence = entry.sequence
    }
    const operations = entry.operations ?? []
    this.sequence += operations.length
    return operations.map(operation => ({ operation, changed: this.registry.apply(operation) }))
  }
}
