// Whether the first process of a container has finished its preparations, so that other programs may enter.

import { existsSync, type Stats, statSync } from 'node:fs'
import { UNFINISHED_FD } from './init-script.ts'

/**
 * `pid`: the container's init, or the shell that becomes the program if the container `isDirect`. `statusPath`: the file to which that
 * process writes how it ended.
 */
export function isComplete(pid: number, isDirect: boolean, statusPath: string): boolean {
  if (!isDirect) return !existsSync(`/proc/${pid}/fd/${UNFINISHED_FD}`)
  // The program may open any descriptor, but only the shell before the exec has the status file as its standard error. Inodes are compared,
  // because paths may differ: /var/run is a link.
  try {
    return !isSame(statSync(`/proc/${pid}/fd/2`), statSync(statusPath))
  } catch {
    return existsSync(`/proc/${pid}`)
  }
}

const isSame = (one: Stats, other: Stats): boolean => one.ino === other.ino && one.dev === other.dev
