// Detects compressed archives by their magic bytes and decompresses them: gzip in this process,
// other formats with external commands.

import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import type { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import * as zlib from 'node:zlib'
import { UserError } from '../../../base/errors.ts'
import { programAt } from '../../machine/programs.ts'

/** Starts a program with pipes for its input, output and errors. */
export type SpawnCommand = (program: string, args: readonly string[]) => ChildProcess

/** How many leading bytes are needed to recognize the compression. */
export const MAGIC_BYTES = 10

interface Compression {
  readonly name: 'gzip' | 'bzip2' | 'xz' | 'zstd'
  /** Matched against the first bytes, one character a byte. */
  readonly magic: RegExp
  readonly args: readonly string[]
}

const COMPRESSIONS: readonly Compression[] = [
  { name: 'gzip', magic: /^\x1f\x8b\x08/, args: [] },
  { name: 'bzip2', magic: /^BZh[1-9](1AY&SY|\x17rE8P\x90)/, args: ['-dc'] },
  { name: 'xz', magic: /^\xfd7zXZ\0/, args: ['-dc'] },
  // A zstd file may begin with a skippable frame. `--long=31` allows the largest window, which `zstd --ultra --long=31` produces.
  {
    name: 'zstd',
    magic: /^(\x28\xb5\x2f\xfd|[\x50-\x5f]\x2a\x4d\x18)/,
    args: ['-dcq', '--long=31'],
  },
]

/** The compression of an archive that begins with these bytes; undefined if it is not compressed. */
export const compressionOf = (first: Buffer): Compression | undefined =>
  COMPRESSIONS.find(({ magic }) => magic.test(first.toString('latin1')))

/** Returns the bytes of an archive, decompressed if it is compressed. A caller that stops early has to call `return` of the iterator. */
export async function decompressed(
  archive: Readable,
  start: SpawnCommand,
  subject: string,
): Promise<AsyncIterable<Buffer>> {
  const first = await firstBytes(archive)
  // The stream has already ended, so it is too short to be a compressed archive.
  if (archive.readableEnded) return toIterable(first)
  archive.unshift(first)
  const compression = compressionOf(first)
  if (!compression) return archive
  const { name, args } = compression
  if (name === 'gzip') return through(archive, zlib.createGunzip())
  if (programAt(name) !== undefined)
    return decompressWithCommand(archive, () => start(name, args), name)
  // Node has had zstd since 22.15.
  if (name === 'zstd' && 'createZstdDecompress' in zlib) {
    return through(archive, (zlib.createZstdDecompress as () => zlib.Gunzip)())
  }
  throw new UserError(
    'not_found',
    `${subject} is compressed with ${name}, but the command '${name}' is not installed on the agent`,
  )
}

function through(archive: Readable, filter: zlib.Gunzip): AsyncIterable<Buffer> {
  archive.on('error', error => filter.destroy(error))
  archive.once('close', () => {
    if (!archive.readableEnded) filter.destroy()
  })
  return archive.pipe(filter)
}

/** `start` runs a program that reads `archive`. */
export async function* decompressWithCommand(
  archive: Readable,
  start: () => ChildProcess,
  name: string,
): AsyncGenerator<Buffer> {
  const child = start()
  const ended = once(child, 'close') as Promise<[number | null]>
  let stderr = ''
  child.stderr!.on('data', (chunk: Buffer) => (stderr = (stderr + chunk.toString()).slice(0, 300)))
  const fed = pipeline(archive, child.stdin!)
  // The program's exit status tells more than a broken pipe.
  for (const promise of [ended, fed]) promise.catch(() => {})
  try {
    for await (const chunk of child.stdout!) yield chunk as Buffer
    const [code] = await ended
    // A truncated archive may yield output that looks complete. Only the exit status tells.
    if (code !== 0) throw new Error(stderr.trim() || `${name} exited with ${code}`)
    if (archive.errored) throw archive.errored
  } finally {
    child.kill('SIGKILL')
  }
}

// oxlint-disable-next-line require-await
async function* toIterable(bytes: Buffer): AsyncGenerator<Buffer> {
  if (bytes.length > 0) yield bytes
}

/** Reads enough bytes to recognize the compression, or fewer if the archive ends first. */
async function firstBytes(archive: Readable): Promise<Buffer> {
  const chunks: Buffer[] = []
  for (let length = 0; length < MAGIC_BYTES && !archive.readableEnded; ) {
    const chunk = archive.read() as Buffer | null
    if (chunk) {
      chunks.push(chunk)
      length += chunk.length
      continue
    }
    if (archive.errored) throw archive.errored
    if (archive.readableEnded || archive.destroyed) break
    await changed(archive)
  }
  return Buffer.concat(chunks)
}

/** Resolves when there is more to read, or the stream has ended or failed. */
function changed(archive: Readable): Promise<void> {
  return new Promise(resolve => {
    const events = ['readable', 'end', 'error', 'close'] as const
    const done = (): void => {
      for (const event of events) archive.off(event, done)
      resolve()
    }
    for (const event of events) archive.on(event, done)
  })
}
