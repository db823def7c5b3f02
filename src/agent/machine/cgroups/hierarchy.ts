// Inspects the cgroup hierarchy at the agent's start, through short-lived child processes.

import { spawnSync } from 'node:child_process'
import { DESCRIBE_HIERARCHY } from './cgroup-script.ts'

const TIMEOUT_MS = 30_000

/** Error messages are parsed, so they must not be translated. */
export const SHELL_ENVIRONMENT = { LC_ALL: 'C', PATH: '/usr/bin:/bin' }

export interface Hierarchy {
  readonly version: 1 | 2
  /** The available controllers. In v1, controllers with the same value share their cgroups. */
  readonly controllers: ReadonlyMap<string, string | undefined>
}

/** A path without cgroups is described as a v1 hierarchy without controllers. */
export function describeHierarchy(path: string): Hierarchy {
  const [version, ...lines] = runScript(DESCRIBE_HIERARCHY, path).output.trim().split('\n')
  return {
    version: version === '2' ? 2 : 1,
    controllers: new Map(
      lines.map(line => line.split(' ') as [string, string?]).map(([name, mount]) => [name, mount]),
    ),
  }
}

/** Runs a script with /bin/sh, and blocks until it exits. `error` is undefined on success. */
export function runScript(
  script: string,
  ...args: readonly string[]
): { readonly output: string; readonly error: string | undefined } {
  const { status, stdout, stderr, error } = spawnSync('/bin/sh', ['-c', script, 'sh', ...args], {
    env: SHELL_ENVIRONMENT,
    encoding: 'utf8',
    timeout: TIMEOUT_MS,
    killSignal: 'SIGKILL',
  })
  if (error) return { output: '', error: error.message }
  return { output: stdout, error: status === 0 ? undefined : stderr.trim() }
}
