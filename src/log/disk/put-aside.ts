// Puts a damaged log aside, to make room for a new one and to keep the old one for inspection. A power loss may come at
// any moment: so a marker file stays in the directory from the first move until the new log has its first record, and nobody
// takes the directory for a whole log.

import { join } from 'node:path'
import type { LogFiles } from './files.ts'
import { indexedSequenceOf, sequenceOf } from './segment.ts'
import { DamagedLogError } from './storage.ts'

const MARK = 'starting-over'
/** The directory for the damaged log. What an earlier damage left there is removed. */
const ASIDE = 'damaged'

export const isMark = (name: string): boolean => name === MARK

/** Throws `DamagedLogError` if the marker file is among these names. */
export function checkNotPutAside(directory: string, names: readonly string[]): void {
  if (!names.includes(MARK)) return
  const what = 'the process exited while it moved a damaged log aside'
  throw new DamagedLogError(join(directory, MARK), 0, what)
}

/** Puts the segments of a directory aside. After a crash in the middle, call it again. */
export async function putAside(files: LogFiles, directory: string): Promise<void> {
  const aside = join(directory, ASIDE)
  const isResumed = (await files.list(directory)).includes(MARK)
  if (!files.makeDirectory(aside) && !isResumed) {
    for (const name of await files.list(aside)) await files.remove(join(aside, name))
  }
  await (await files.open(join(directory, MARK), 'w+')).close()
  await files.syncDirectory(directory)
  const kept = await files.list(aside)
  for (const name of await files.list(directory)) {
    if (sequenceOf(name) === undefined && indexedSequenceOf(name) === undefined) continue
    const from = join(directory, name)
    // After such a crash, this is a segment of the log that was to replace the damaged one.
    if (kept.includes(name)) await files.remove(from)
    else await files.rename(from, join(aside, name))
  }
  await files.syncDirectory(aside)
  await files.syncDirectory(directory)
}

/** Removes the marker file. Call it when the first record of the new log is on disk. */
export async function isPutAside(files: LogFiles, directory: string): Promise<void> {
  await files.remove(join(directory, MARK))
  await files.syncDirectory(directory)
}
