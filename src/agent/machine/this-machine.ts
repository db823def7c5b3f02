// Finds out what this host has.

import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { statfs } from 'node:fs/promises'
import { cpus, tmpdir, totalmem, userInfo } from 'node:os'
import type { Machine } from './default-resources.ts'

/** `workDir` must exist: the disk is the one that it is on. */
export async function systemMachine(workDir: string): Promise<Machine> {
  const disk = await statfs(workDir).catch(() => undefined)
  return {
    cpus: await usableCpus(),
    memBytes: totalmem(),
    diskBytes: disk && disk.blocks * disk.bsize,
    user: systemUser(),
    path: process.env['PATH'],
  }
}

/** The CPUs in this process' affinity mask. Node's own count reads cgroup files since version 22. */
function usableCpus(): Promise<number> {
  return new Promise(resolve => {
    const options = { env: { PATH: '/usr/bin:/bin' }, timeout: 10_000 }
    execFile('nproc', options, (_, stdout) => resolve(Number(stdout) || cpus().length))
  })
}

/** Name of the account that this process runs under, or its number if it has no name. */
function systemUser(): string {
  try {
    return userInfo().username
  } catch {
    return String(process.geteuid?.() ?? '')
  }
}

/** The host's boot id; undefined if the system has none. */
export function bootId(): string | undefined {
  try {
    return readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim()
  } catch {
    return undefined
  }
}

/**
 * Distinguishes this host from others; undefined if the system has no machine id. machine-id(5) calls the id confidential, so this is a
 * hash of it.
 */
export function machineMark(): string | undefined {
  try {
    const id = readFileSync('/etc/machine-id', 'utf8').trim()
    return id === ''
      ? undefined
      : createHash('sha256').update(`mesos ${id}`).digest('hex').slice(0, 32)
  } catch {
    return undefined
  }
}

/** Default of `--runtime_dir`, as in Mesos. */
export function defaultRuntimeDir(): string {
  return process.geteuid?.() === 0 ? '/var/run/mesos' : `${tmpdir()}/mesos/runtime`
}
