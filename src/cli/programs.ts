// Executables named `mesos-NAME`, which can also be run as `mesos NAME`.

import { readdirSync } from 'node:fs'
import { delimiter, dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { isExecutable } from '../agent/machine/executable.ts'

/** All programs, by name: `mesos-NAME.js` beside this program, then `mesos-NAME` on the PATH. The first match of a name wins. */
export function programs(): ReadonlyMap<string, string> {
  const found = new Map<string, string>()
  const add = (dir: string, pattern: RegExp): void => {
    for (const file of list(dir)) {
      const name = pattern.exec(file)?.[1]
      const path = join(dir, file)
      if (name !== undefined && !found.has(name) && isExecutable(path)) found.set(name, path)
    }
  }
  add(dirname(fileURLToPath(import.meta.url)), /^mesos-([\w-]+)\.js$/)
  for (const dir of (process.env['PATH'] ?? '').split(delimiter)) {
    if (dir !== '') add(dir, /^mesos-([\w-]+)$/)
  }
  return found
}

function list(dir: string): readonly string[] {
  try {
    return readdirSync(dir)
  } catch {
    // The PATH may name a directory that does not exist.
    return []
  }
}

/** Runs another program with this process' input, output and signals, and returns its exit status. */
export async function runProgram(path: string, args: readonly string[]): Promise<number> {
  const { spawn } = await import('node:child_process')
  const child = spawn(path, args, { stdio: 'inherit' })
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    // The terminal sends Ctrl-C to the child too. Other signals are forwarded.
    process.on(signal, () => void (signal === 'SIGINT' || child.kill(signal)))
  }
  return new Promise(resolve => {
    child.once('error', error => {
      process.stderr.write(`mesos: cannot run ${path}: ${error.message}\n`)
      resolve(1)
    })
    child.once('exit', (code, signal) => resolve(code ?? 128 + (SIGNALS[signal ?? ''] ?? 0)))
  })
}

const SIGNALS: Readonly<Record<string, number>> = { SIGHUP: 1, SIGINT: 2, SIGKILL: 9, SIGTERM: 15 }
