// Runs short shell scripts while the agent starts or shuts down.

import { spawnSync } from 'node:child_process'

const TIMEOUT_MS = 30_000

/** Error messages are parsed, so they must not be translated. */
export const SHELL_ENVIRONMENT = { LC_ALL: 'C', PATH: '/usr/bin:/bin' }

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
