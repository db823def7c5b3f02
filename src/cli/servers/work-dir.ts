// Checks whether a directory can be used as a work_dir. If not, the error names the command that fixes the problem.

import { accessSync, constants, existsSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { userInfo } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { makeDirectories } from '../../agent/machine/disk/make-directories.ts'
import { codeOf, UserError } from '../../base/errors.ts'

/** Throws a `UserError` if `path` is missing, is not a directory, or cannot be written. */
export function checkDirectory(flag: string, path: string): void {
  const refuse = (
    code: 'path_missing' | 'not_a_directory' | 'not_permitted',
    what: string,
    hint: string,
  ) => new UserError(code, `Flag '--${flag}': ${path} ${what}.`, { hint })
  let isDirectory: boolean
  try {
    isDirectory = statSync(path).isDirectory()
  } catch (error) {
    const code = codeOf(error)
    if (code === 'ENOENT') {
      throw refuse(
        'path_missing',
        'does not exist',
        `Create it: ${sudoPrefix(path)}mkdir -p ${quote(path)}\nIf its disk is not mounted, mount that instead: a new directory has none of the data.`,
      )
    }
    if (code === 'ENOTDIR') {
      throw refuse(
        'not_a_directory',
        'does not exist: a component of the path is a file',
        'Choose another directory.',
      )
    }
    throw refuse('not_permitted', `is not accessible (${code})`, chownHint(path))
  }
  if (!isDirectory) {
    throw refuse(
      'not_a_directory',
      'is not a directory',
      'Choose a directory, or move the file away.',
    )
  }
  try {
    accessSync(path, constants.R_OK | constants.W_OK | constants.X_OK)
  } catch (error) {
    if (codeOf(error) === 'EROFS') {
      throw refuse(
        'not_permitted',
        'is on a file system that is mounted read-only',
        `Choose another directory, or remount it: sudo mount -o remount,rw ${quote(mountOf(path))}`,
      )
    }
    throw refuse('not_permitted', `is not writable by user ${userName()}`, chownHint(path))
  }
  // Directories of the kernel (/proc, /sys) seem writable, but cannot hold files.
  const problem = probeWrite(path)
  if (problem !== undefined) {
    throw refuse('not_permitted', `cannot hold files (${problem})`, 'Choose a directory on a disk.')
  }
}

/** Why a file cannot be created in a directory. A full disk does not count, since there may be room again soon. */
function probeWrite(path: string): string | undefined {
  const probe = join(path, `.mesos-probe-${process.pid}`)
  try {
    writeFileSync(probe, '')
    rmSync(probe)
    return undefined
  } catch (error) {
    const code = codeOf(error)
    return code === 'ENOSPC' || code === 'EDQUOT' ? undefined : code
  }
}

/** Creates a default directory, which the user did not name. Throws a `UserError` if that fails. */
export function makeDirectory(flag: string, path: string): void {
  try {
    makeDirectories(path)
  } catch {
    // `checkDirectory` reports the reason.
  }
  checkDirectory(flag, path)
}

const chownHint = (path: string): string =>
  `Change its owner: sudo chown -R ${userName()} ${quote(path)}`

/** `sudo ` if the nearest existing directory above `path` is not writable. */
function sudoPrefix(path: string): string {
  let parent = dirname(resolve(path))
  while (!existsSync(parent) && parent !== dirname(parent)) parent = dirname(parent)
  try {
    accessSync(parent, constants.W_OK)
    return ''
  } catch {
    return 'sudo '
  }
}

/** The mount point of the file system that holds `path`. */
function mountOf(path: string): string {
  let at = resolve(path)
  const { dev } = statSync(at)
  while (at !== dirname(at) && statSync(dirname(at)).dev === dev) at = dirname(at)
  return at
}

function userName(): string {
  try {
    return userInfo().username
  } catch {
    return String(process.getuid?.() ?? '')
  }
}

/** Quotes a text for a shell command that the user can copy. */
export function quote(text: string): string {
  return /^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", String.raw`'\''`)}'`
}
