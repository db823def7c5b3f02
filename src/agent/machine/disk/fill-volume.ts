// Fills an empty persistent volume, all or nothing. The files are written to a staging directory
// on the volume's file system, synced, and then committed:
//
//   directory    <root>/volumes/staging/<random>/ is renamed to the volume. rename(2) is atomic,
//                and fails if the volume is not empty.
//   whole disk   <root>/.mesos-staging/<random>/ is renamed to <root>/.mesos-complete, whose
//                entries then move up. The next agent finishes an interrupted move.

import { chmod, chown, lstat, mkdir, mkdtemp, opendir, rename, rmdir, stat } from 'node:fs/promises'
import { resolve } from 'node:path'
import { UserError } from '../../../base/errors.ts'
import { run } from '../processes/run-program.ts'
import type { VolumeLocation } from './volume-files.ts'

const STAGING = '.mesos-staging'
const COMPLETE = '.mesos-complete'
/** mkfs creates this directory on a new disk. */
const LOST_AND_FOUND = 'lost+found'

/** Where the volumes in `volumesDir` are staged. */
export const stagingDir = (volumesDir: string): string => `${volumesDir}/staging`

/** Exists while a whole disk has only a part of its new files. */
export const uncommittedDir = (disk: string): string => `${disk}/${COMPLETE}`

export async function isEmptyVolume({ path, isWholeDisk }: VolumeLocation): Promise<boolean> {
  for await (const entry of await opendir(path)) {
    if (!isWholeDisk) return false
    if (entry.name === STAGING) continue
    if (entry.name !== LOST_AND_FOUND || !entry.isDirectory()) return false
    if (!(await isEmptyDirectory(`${path}/${entry.name}`))) return false
  }
  return true
}

const isEmptyDirectory = (path: string): Promise<boolean> =>
  isEmptyVolume({ id: '', path, isWholeDisk: false })

/**
 * `write` gets an empty directory with the volume's owner and mode, and may change both. No
 * container may have the volume mounted. Rejects if the volume has data.
 */
export async function fillVolume(
  volume: VolumeLocation,
  write: (directory: string) => Promise<void>,
): Promise<void> {
  const { path, isWholeDisk } = volume
  await requireEmpty(volume)
  const parent = isWholeDisk ? `${path}/${STAGING}` : stagingDir(resolve(path, '../../..'))
  // Other accounts must not reach files that are incomplete.
  await mkdir(parent, { recursive: true, mode: 0o700 })
  const staged = await mkdtemp(`${parent}/`)
  try {
    await copyOwnerAndMode(path, staged)
    await write(staged)
    if (!(await isEmptyDirectory(staged))) await run('sync', '-f', staged)
    await requireEmpty(volume)
    await rename(staged, isWholeDisk ? uncommittedDir(path) : path)
    if (isWholeDisk) await commitDisk(path)
    await run('sync', isWholeDisk ? path : resolve(path, '..'))
  } finally {
    await remove(isWholeDisk ? parent : staged)
  }
}

async function requireEmpty(volume: VolumeLocation): Promise<void> {
  if (await isEmptyVolume(volume)) return
  throw new UserError('conflict', `The volume '${volume.id}' has data, which is never overwritten.`)
}

/** Completes or discards what an earlier agent was writing to a whole disk. */
export async function recoverDisk(disk: string): Promise<void> {
  const complete = await lstat(uncommittedDir(disk)).catch(() => undefined)
  if (complete?.isDirectory()) await commitDisk(disk)
  await remove(`${disk}/${STAGING}`)
}

async function commitDisk(disk: string): Promise<void> {
  const complete = uncommittedDir(disk)
  await copyOwnerAndMode(complete, disk)
  // find(1) follows no link, so nothing outside of the disk is moved.
  const entries = [complete, '-mindepth', '1', '-maxdepth', '1']
  await run('find', ...entries, '-execdir', 'mv', '-t', disk, '{}', '+')
  await rmdir(complete)
}

async function copyOwnerAndMode(from: string, to: string): Promise<void> {
  const { uid, gid, mode } = await stat(from)
  await chown(to, uid, gid)
  await chmod(to, mode & 0o7777)
}

const remove = (path: string): Promise<void> => run('rm', '-rf', '--one-file-system', '--', path)
