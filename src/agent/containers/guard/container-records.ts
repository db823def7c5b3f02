// The records of a container in the runtime directory. machine/disk/paths.ts lists the files.

import {
  closeSync,
  existsSync,
  linkSync,
  openSync,
  readdirSync,
  readSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { constants } from 'node:os'
import { makeDirectories } from '../../machine/disk/make-directories.ts'
import {
  cgroupsPath,
  containersDir,
  pidPath,
  statusPath,
  survivesPath,
  terminatingPath,
} from '../../machine/disk/paths.ts'
import { endedBySignal } from '../../machine/processes/wait-status.ts'
import { parseExit, type RecordedExit } from './recorded-exit.ts'

export interface RecordedPid {
  readonly pid: number
  /** Start time of the process, as in `Stat`. */
  readonly start: string
  readonly token: string
}

/** Ids of all containers that have records. */
export function recordedContainers(runtimeDir: string): string[] {
  return readdirSync(containersDir(runtimeDir))
}

/** Undefined if there is no pid file, or it is incomplete. */
export function readPid(runtimeDir: string, id: string): RecordedPid | undefined {
  const text = readRecord(pidPath(runtimeDir, id)) ?? ''
  const [, pid, start, token] = /^(\d+)\n(\d*) ([0-9a-f]+)\n$/.exec(text) ?? []
  return pid === undefined ? undefined : { pid: Number(pid), start: start!, token: token! }
}

/**
 * Records that the container outlives its agent. Must be called before anything of the container runs. The record is a hard link to
 * the token's file, so that nobody ever finds it empty.
 */
export function recordSurvival(runtimeDir: string, id: string, token: string): void {
  linkSync(tokenPath(runtimeDir, token), survivesPath(runtimeDir, id))
}

/**
 * Records a container's cgroups. Must be called before the cgroups are made. The file is written elsewhere and moved, so that a
 * guard can always read from it which token the cgroups belong to.
 */
export function recordCgroups(
  runtimeDir: string,
  id: string,
  token: string,
  directories: readonly string[],
): void {
  const written = `${tokenPath(runtimeDir, token)}.cgroups`
  writeFileSync(written, [token, ...directories, ''].join('\n'))
  renameSync(written, cgroupsPath(runtimeDir, id))
}

/** Whether a container with cgroups belongs to agents of this token. */
export function isRecordedFor(runtimeDir: string, id: string, token: string): boolean {
  if (survivalToken(runtimeDir, id) === token) return true
  return readRecord(cgroupsPath(runtimeDir, id))?.startsWith(`${token}\n`) ?? false
}

/** Writes the token's file. Must be called once, before the other records are written. */
export function recordToken(runtimeDir: string, token: string): void {
  const path = tokenPath(runtimeDir, token)
  makeDirectories(`${runtimeDir}/tokens`)
  writeFileSync(`${path}.new`, `${token}\n`)
  renameSync(`${path}.new`, path)
}

/**
 * Records that processes may carry this token's mark in their environment (process-table.ts). Only the posix launcher marks processes.
 * Where nothing is marked, a guard or agent need not read the environments of all processes, which takes long if there are thousands.
 */
export function recordMarking(runtimeDir: string, token: string): void {
  writeFileSync(markingPath(runtimeDir, token), '')
}

export function mayHaveMarked(runtimeDir: string, token: string): boolean {
  return existsSync(markingPath(runtimeDir, token))
}

const markingPath = (runtimeDir: string, token: string): string =>
  `${tokenPath(runtimeDir, token)}.marks`

const tokenPath = (runtimeDir: string, token: string): string => `${runtimeDir}/tokens/${token}`

/** Token of the agents that a surviving container belongs to; undefined if the container does not survive its agent. */
export function survivalToken(runtimeDir: string, id: string): string | undefined {
  return readRecord(survivesPath(runtimeDir, id))?.trim()
}

/** Removes the record that a container outlives its agent. A container that is still starting finds the record gone, and exits. */
export function removeSurvival(runtimeDir: string, id: string): void {
  rmSync(survivesPath(runtimeDir, id), { force: true })
}

/** Records that a surviving container got SIGTERM, so that the next agent process waits for all its processes. */
export function recordTerminating(runtimeDir: string, id: string): void {
  if (!existsSync(survivesPath(runtimeDir, id))) return
  try {
    writeFileSync(terminatingPath(runtimeDir, id), '')
  } catch {
    // The next agent process then sends SIGTERM again, and waits for the first process only.
  }
}

export function isTerminating(runtimeDir: string, id: string): boolean {
  return existsSync(terminatingPath(runtimeDir, id))
}

/**
 * How a container's program ended, as the shell that waited for it recorded; undefined if that shell never started. If the shell started
 * but recorded no end, it was killed, and the program with it.
 */
export function readExit(runtimeDir: string, id: string): RecordedExit | undefined {
  const text = readRecord(statusPath(runtimeDir, id))
  if (text === undefined) return undefined
  return parseExit(text) ?? { waitStatus: endedBySignal(constants.signals.SIGKILL) }
}

/** Longer than any record. More is not read: a task that is root can reach its own status file and write to it without end. */
const buffer = Buffer.alloc(2 ** 18)

/**
 * The text of a record, or its beginning if it is too long; undefined if it cannot be read. Checks first that the file exists: a restarting
 * agent reads thousands of records, half of which are missing, and an exception is slower than the check.
 */
export function readRecord(path: string): string | undefined {
  if (!existsSync(path)) return undefined
  try {
    const fd = openSync(path, 'r')
    try {
      return buffer.toString('utf8', 0, readSync(fd, buffer, 0, buffer.length, 0))
    } finally {
      closeSync(fd)
    }
  } catch {
    return undefined
  }
}
