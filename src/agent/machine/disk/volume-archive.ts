// Streams a directory to and from a tar archive, by GNU tar.

import type { ChildProcessWithoutNullStreams } from 'node:child_process'
import { formatDuration, minutes } from '../../../base/duration.ts'
import { messageOf, UserError } from '../../../base/errors.ts'
import { run } from '../processes/run-program.ts'
import { spawnPiped } from '../processes/spawn-piped.ts'
import { findProgram } from '../programs.ts'

const METADATA = ['--numeric-owner', '--acls', '--xattrs', '--xattrs-include=user.*']
const BLOCK_BYTES = 512
/** The most that the end-of-archive marker takes: two blocks, padded to a record of 20 blocks. */
const MAX_TRAILER_BYTES = 22 * BLOCK_BYTES
/** A restore locks its volume, so a client that sends nothing must not keep it waiting. */
const STALL_TIMEOUT_MS = minutes(1)
const MAX_MESSAGE_LENGTH = 500
/** tar's exit status if a file changed while it was read. */
const FILES_CHANGED = 1

interface Tar {
  readonly child: ChildProcessWithoutNullStreams
  /** Never rejects. `code` is null if tar was killed or not started. */
  readonly ended: Promise<{ readonly code: number | null; readonly errors: string }>
}

function startTar(directory: string, args: readonly string[]): Tar {
  const program = findProgram('tar', 'mesos volume')
  // The agent's environment is not passed on: TAR_OPTIONS would change what tar does.
  const child = spawnPiped(program, ['--file=-', `--directory=${directory}`, ...args], {
    env: { LC_ALL: 'C', PATH: '/usr/bin:/bin' },
  })
  let errors = ''
  const note = (text: string): void => {
    errors = (errors + text).slice(0, MAX_MESSAGE_LENGTH)
  }
  child.stderr.setEncoding('utf8').on('data', note)
  child.on('error', error => note(messageOf(error)))
  // If tar exits early, its exit status says why.
  child.stdin.on('error', () => {})
  const ended: Tar['ended'] = new Promise(resolve =>
    child.once('close', code => resolve({ code, errors: errors.trim().replaceAll('\n', '; ') })),
  )
  return { child, ended }
}

export interface ArchiveOptions {
  /** Files may change while they are read. */
  readonly allowsChanges: boolean
  /** Throws if the copy has become invalid. Called for each chunk, and before the archive ends. */
  readonly check: () => void
}

/**
 * Throws if the archive is incomplete. tar also ends an archive that lacks files, so the
 * end-of-archive marker is held back until it has succeeded: a failed copy cannot be restored.
 */
export async function* createArchive(
  directory: string,
  { allowsChanges, check }: ArchiveOptions,
): AsyncGenerator<Uint8Array> {
  const args = ['--create', '--format=posix', '--sparse', '--one-file-system', ...METADATA, '.']
  const { child, ended } = startTar(directory, args)
  try {
    let held: Buffer = Buffer.alloc(0)
    for await (const chunk of child.stdout as AsyncIterable<Buffer>) {
      check()
      const all = Buffer.concat([held, chunk])
      held = all.subarray(-MAX_TRAILER_BYTES)
      if (all.length > held.length) yield all.subarray(0, -held.length)
    }
    const { code, errors } = await ended
    if (code !== 0 && !(allowsChanges && code === FILES_CHANGED)) {
      throw new UserError('internal', `tar failed with status ${code}: ${errors}`)
    }
    check()
    yield held
  } finally {
    child.kill('SIGKILL')
  }
}

/**
 * Extracts into an empty directory that nobody else can write to. tar then stays inside it: it
 * refuses names with `..`, and creates links that could lead outside only at the end. Rejects
 * if the archive is incomplete or damaged; tar has exited in both cases.
 */
export async function extractArchive(
  directory: string,
  archive: AsyncIterable<Uint8Array>,
  stallTimeoutMs: number = STALL_TIMEOUT_MS,
): Promise<void> {
  const args = ['--extract', '--preserve-permissions', '--delay-directory-restore', ...METADATA]
  // tar accepts an archive that is cut between two files. `--block-number` reports the marker.
  const { child, ended } = startTar(directory, [
    ...args,
    '--block-number',
    '--warning=no-timestamp',
  ])
  let report = ''
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    report = (report + text).slice(-MAX_MESSAGE_LENGTH)
  })
  let [totalBytes, dataBytes] = [0, 0]
  try {
    // Iterated by hand: leaving a `for await` would close the connection before the answer.
    const chunks = archive[Symbol.asyncIterator]()
    const read = (): Promise<IteratorResult<Uint8Array>> => within(stallTimeoutMs, chunks.next())
    for (let next = await read(); !next.done; next = await read()) {
      const { value } = next
      const last = value.findLastIndex(byte => byte !== 0)
      if (last >= 0) dataBytes = totalBytes + last + 1
      totalBytes += value.length
      const error = await new Promise(resolve => child.stdin.write(value, resolve))
      if (error && ((await ended).code !== 0 || dataBytes === 0)) break
    }
    child.stdin.end()
  } catch (error) {
    child.kill('SIGKILL')
    await ended
    throw new UserError(
      'connection_lost',
      `The transfer of the archive was interrupted: ${messageOf(error)}`,
    )
  }
  const { code, errors } = await ended
  if (code !== 0) throw new UserError('invalid_value', `The archive was not extracted: ${errors}`)
  const fault = whyBadEnd(report, totalBytes, dataBytes)
  if (fault !== undefined) throw new UserError('invalid_value', `The archive ${fault}.`)
  // Accounts of the host may reach a volume, and must gain no privileges by it.
  await run('find', directory, '(', '-type', 'b', '-o', '-type', 'c', ')', '-delete')
  await run('find', directory, '-type', 'f', '-perm', '/6000', '-exec', 'chmod', 'ug-s', '{}', '+')
}

/**
 * tar stops without an error at the first zero block where a header is due. An intact archive has
 * two there, and only zeros after them. `dataBytes` is the length without trailing zeros.
 */
function whyBadEnd(report: string, totalBytes: number, dataBytes: number): string | undefined {
  const block = /^block (\d+): \*\* Block of NULs \*\*$/m.exec(report)?.[1]
  const markerAt = Number(block) * BLOCK_BYTES
  if (block === undefined || totalBytes < markerAt + 2 * BLOCK_BYTES) {
    return 'is truncated: it has no end marker'
  }
  if (dataBytes > markerAt) return `is damaged: data follows the zero block at byte ${markerAt}`
  return markerAt === 0 ? 'has no entries: it begins with zeros' : undefined
}

function within<T>(timeoutMs: number, next: Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    const fail = (): void =>
      reject(new Error(`no data was received for ${formatDuration(timeoutMs)}`))
    const timer = setTimeout(fail, timeoutMs)
    void next.then(resolve, reject).finally(() => clearTimeout(timer))
  })
}
