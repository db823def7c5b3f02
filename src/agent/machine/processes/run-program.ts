// Runs programs to their end.

import { execFile, spawn } from 'node:child_process'
import { constants } from 'node:os'
import { promisify } from 'node:util'
import { messageOf, UserError } from '../../../base/errors.ts'
import { atUsualPriority } from './own-process.ts'
import { endedBySignal, exitedWith } from './wait-status.ts'
import { killGroup } from './signal-to.ts'

const execute = promisify(execFile)

/** Runs a program that has to succeed. Rejects with its error output if it fails. The program gets nothing of the agent's own environment. */
export async function run(program: string, ...args: readonly string[]): Promise<void> {
  await execute(program, args, { env: { LC_ALL: 'C', PATH: '/usr/bin:/bin' } })
}

export interface Program {
  readonly argv: readonly [string, ...string[]]
  readonly env: Readonly<Record<string, string>>
  readonly cwd: string
}

/**
 * Resolves with the program's wait(2) status. Its output is dropped. `stop` kills the program with its process group. Rejects with a
 * `UserError` if the program cannot be started.
 */
export function runProgram({ argv, env, cwd }: Program, stop: AbortSignal): Promise<number> {
  return new Promise((resolve, reject) => {
    const [program, ...args] = argv
    // `detached` gives the program a process group, by which it is killed. That also works for a program in a pid namespace, whose group
    // also has an id outside the namespace.
    const child = atUsualPriority(() =>
      spawn(program, args, { cwd, env, stdio: 'ignore', detached: true }),
    )
    const kill = (): void => killGroup(child)
    child.once('error', error => {
      reject(
        new UserError('internal', `Failed to start the command: ${messageOf(error)}`, {
          cause: error,
        }),
      )
    })
    child.once('exit', (code, signal) => {
      stop.removeEventListener('abort', kill)
      resolve(signal ? endedBySignal(constants.signals[signal]) : exitedWith(code ?? 0))
    })
    if (child.pid === undefined) return
    if (stop.aborted) kill()
    else stop.addEventListener('abort', kill)
  })
}
