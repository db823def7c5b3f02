// Fills an empty persistent volume, all or nothing. The files are written to a staging directory
// on the volume's file system, synced, and then committed:
//
//   directory    <root>/volumes/staging/<random>/ is renamed to the volume. rename(2) is atomic,
//                and fails if the volume is not empty.
//   whole disk   the entries of <root>/.mesos-staging-<random>/files/ move up to <root>.
//
// Tasks control every name on a whole disk. So the state of its fill is recorded in the work
// directory, and the next agent process completes or discards only what such a record names.

import { randomUUID } from 'node:crypto'
import { existsSync } from 'node:fs'
import * as fs from 'node:fs/promises'
import { dirname, resolve } from 'node:path'
import { UserError } from '../../../base/errors.ts'
import { run } from '../processes/run-program.ts'
import { makeDirectories } from './make-directories.ts'
import type { VolumeLocation } from './volume-files.ts'
import { fillRecordPath } from './volume-paths.ts'

/** mkfs creates this directory on a new disk. */
const LOST_AND_FOUND = 'lost+found'

/** Gets an empty directory with the volume's owner and mode, and may change both. */
export type WriteFiles = (directory: string) => Promise<void>

/** Where the volumes in `volumesDir` are staged. */
export const stagingDir = (volumesDir: string): string => `${volumesDir}/staging`

const diskStagingDir = (disk: string, token: string): string => `${disk}/.mesos-staging-${token}`

export async function isEmptyVolume({ path, isWholeDisk }: VolumeLocation): Promise<boolean> {
  for await (const entry of await fs.opendir(path)) {
    if (!isWholeDisk || entry.name !== LOST_AND_FOUND || !entry.isDirectory()) return false
    if (!(await isEmptyDirectory(`${path}/${entry.name}`))) return false
  }
  return true
}

const isEmptyDirectory = (path: string): Promise<boolean> =>
  isEmptyVolume({ id: '', path, isWholeDisk: false })

/** No container may have the volume mounted. Rejects if the volume has data. */
export async function fillVolume(
  workDir: string,
  volume: VolumeLocation,
  write: WriteFiles,
): Promise<void> {
  const { path, isWholeDisk } = volume
  await requireEmpty(volume)
  if (isWholeDisk) return fillDisk(workDir, path, write)
  const parent = stagingDir(resolve(path, '../../..'))
  // Other accounts must not reach files that are incomplete.
  await fs.mkdir(parent, { recursive: true, mode: 0o700 })
  const staged = await fs.mkdtemp(`${parent}/`)
  try {
    await stage(path, staged, write)
    await requireEmpty(volume)
    await fs.rename(staged, path)
    await run('sync', dirname(path))
  } finally {
    await remove(staged)
  }
}

async function stage(path: string, staged: string, write: WriteFiles): Promise<void> {
  await copyOwnerAndMode(path, staged)
  await write(staged)
  if (!(await isEmptyDirectory(staged))) await run('sync', '-f', staged)
}

async function requireEmpty(volume: VolumeLocation): Promise<void> {
  if (await isEmptyVolume(volume)) return
  throw new UserError(
    'conflict',
    `The volume '${volume.id}' has data, which is never overwritten. Use an empty volume.`,
  )
}

async function fillDisk(workDir: string, disk: string, write: WriteFiles): Promise<void> {
  const token = randomUUID()
  const staging = diskStagingDir(disk, token)
  const writing = fillRecordPath(workDir, disk, 'writing')
  makeDirectories(dirname(writing))
  await fs.writeFile(writing, token)
  try {
    await run('sync', '-f', writing)
    await fs.mkdir(staging, { mode: 0o700 })
    await fs.mkdir(`${staging}/files`)
    await stage(disk, `${staging}/files`, write)
    await fs.rename(writing, fillRecordPath(workDir, disk, 'moving'))
    await run('sync', dirname(writing))
  } finally {
    await finishDiskFill(workDir, disk)
  }
}

/** Moves the files of a complete fill into place, or discards an incomplete one. */
export async function finishDiskFill(workDir: string, disk: string): Promise<void> {
  for (const phase of ['writing', 'moving'] as const) {
    const record = fillRecordPath(workDir, disk, phase)
    if (!existsSync(record)) continue
    const staging = diskStagingDir(disk, await fs.readFile(record, 'utf8'))
    if (phase === 'moving' && existsSync(`${staging}/files`)) await moveUp(`${staging}/files`, disk)
    await remove(staging)
    await run('sync', disk)
    await fs.rm(record)
    await run('sync', dirname(record))
  }
}

/** Overwrites nothing: rejects, and leaves an entry in `staged`, if the disk has its name. */
async function moveUp(staged: string, disk: string): Promise<void> {
  await copyOwnerAndMode(staged, disk)
  // rmdir(2) removes the disk's own only if it is empty.
  if (await fs.lstat(`${staged}/${LOST_AND_FOUND}`).catch(() => undefined)) {
    await fs.rmdir(`${disk}/${LOST_AND_FOUND}`).catch(() => {})
  }
  // find(1) follows no link, so nothing outside the disk is moved.
  const entries = [staged, '-mindepth', '1', '-maxdepth', '1']
  await run('find', ...entries, '-execdir', 'mv', '-n', '-t', disk, '{}', '+')
  await fs.rmdir(staged)
}

async function copyOwnerAndMode(from: string, to: string): Promise<void> {
  const { uid, gid, mode } = await fs.stat(from)
  await fs.chown(to, uid, gid)
  await fs.chmod(to, mode & 0o7777)
}

const remove = (path: string): Promise<void> => run('rm', '-rf', '--one-file-system', '--', path)
