// Reads a segment while another process may be writing it.

import { open, readFile } from 'node:fs/promises'
import { scanSegment } from './segment.ts'
import { DamagedLogError } from './storage.ts'

/** The bytes of a file; undefined if it does not exist. */
export async function readIfExists(file: string): Promise<Buffer | undefined> {
  try {
    return await readFile(file)
  } catch (error) {
    return whenMissing(error)
  }
}

/**
 * The last segment of a log as it was at some moment, without what was being written then. A file is read piece by
 * piece. A batch that is written meanwhile may seem to be missing although a later one is there, which looks like
 * damage. So this reads again from that place on. The later batch was begun only when all earlier batches were on disk: if the place still
 * cannot be read, it is damaged. If it can be read, the new bytes may seem to be damaged further on, for the same reason, and are read again from
 * there.
 */
export async function readGrowing(
  file: string,
  sequence: number,
  read = readFrom,
): Promise<Buffer | undefined> {
  let bytes = await read(file, 0)
  let before = -1
  for (;;) {
    const at = bytes && damagedAt(file, bytes, sequence)
    if (at === undefined || at <= before) return bytes
    before = at
    const rest = await read(file, at)
    bytes = rest && Buffer.concat([bytes!.subarray(0, at), rest])
  }
}

function damagedAt(file: string, bytes: Buffer, sequence: number): number | undefined {
  try {
    scanSegment(file, bytes, sequence, true, () => {})
    return undefined
  } catch (error) {
    if (error instanceof DamagedLogError) return error.offset
    throw error
  }
}

async function readFrom(file: string, offset: number): Promise<Buffer | undefined> {
  try {
    const handle = await open(file, 'r')
    try {
      const { size } = await handle.stat()
      const bytes = Buffer.alloc(Math.max(0, size - offset))
      const { bytesRead } = await handle.read(bytes, 0, bytes.length, offset)
      return bytes.subarray(0, bytesRead)
    } finally {
      await handle.close()
    }
  } catch (error) {
    return whenMissing(error)
  }
}

function whenMissing(error: unknown): undefined {
  if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
}
