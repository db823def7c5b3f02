// Starts small Node programs that work for the agent, each in a process of its own.

import type { ChildProcessByStdio } from 'node:child_process'
import { existsSync } from 'node:fs'
import type { Readable, Writable } from 'node:stream'
import { fileURLToPath } from 'node:url'
import { spawnPiped } from './spawn-piped.ts'
import { outsideService } from './systemd-escape.ts'

/** Helpers keep little in memory. With a small young generation their heap stays small. */
const NODE_FLAGS = ['--max-semi-space-size=1', '--v8-pool-size=0']

export type Helper = ChildProcessByStdio<Writable, Readable, null>

/**
 * Starts `src/cli/bin/<name>.ts`, as it was built, in a session of its own: a signal to the agent's session does not end the helper. The
 * helper's standard input ends when the agent does. The helper does not keep the agent alive. Throws a `UserError` if the agent has no
 * file descriptors left. `joinFiles`: as in `outsideService`.
 */
export function startHelper(
  name: string,
  joinFiles: readonly string[],
  ...args: readonly string[]
): Helper {
  const words = [...NODE_FLAGS, programPath(`${name}.js`), ...args]
  const [program, ...rest] = outsideService(joinFiles, [process.execPath, ...words])
  const helper = spawnPiped(program, rest, {
    cwd: '/',
    env: { PATH: '/usr/sbin:/usr/bin:/sbin:/bin', UV_THREADPOOL_SIZE: '1' },
    stdio: ['pipe', 'pipe', 'ignore'],
    detached: true,
  })
  helper.stdin.on('error', () => {})
  helper.stdout.on('error', () => {})
  const input = helper.stdin as Handle
  input.unref?.()
  hold(helper, false)
  return helper
}

/** In dist/ a helper lies beside the agent's program; in build/, where tests run modules, it lies with the commands. */
function programPath(file: string): string {
  const beside = fileURLToPath(new URL(file, import.meta.url))
  return existsSync(beside)
    ? beside
    : fileURLToPath(new URL(`../../../cli/bin/${file}`, import.meta.url))
}

interface Handle {
  ref?: () => void
  unref?: () => void
}

/** Sets whether the helper keeps this process alive. */
export function hold(helper: Helper, isNeeded: boolean): void {
  for (const handle of [helper, helper.stdout] as Handle[]) {
    if (isNeeded) handle.ref?.()
    else handle.unref?.()
  }
}
