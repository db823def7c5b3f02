// Starts server commands from dist/, and finds their addresses.

import type { ChildProcess } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { createInterface } from 'node:readline'
import type { Scope } from './scope.ts'

/** The level of warnings in the JSON logs. */
const WARNING = 40
const MIB = 1_024

interface Line {
  readonly level: number
  readonly msg: string
  readonly address?: string
}

export interface Serving {
  readonly child: ChildProcess
  /** Address at which the command serves HTTP. */
  readonly address: string
}

/** Starts a command on any free port of the loopback address. Resolves when its log says that it is `ready`. `node`: options for Node. */
export function startCommand(
  scope: Scope,
  name: string,
  ready: string,
  args: readonly string[],
  node: readonly string[] = [],
): Promise<Serving> {
  const file = `dist/${name}.js`
  if (!existsSync(file)) throw new Error(`${file} is missing: npm run build`)
  const all = [...node, file, '--ip=127.0.0.1', '--port=0', '--log_format=json', ...args]
  const child = scope.start(process.execPath, all, { stdio: ['ignore', 'ignore', 'pipe'] })
  return new Promise((resolve, reject) => {
    child.once('exit', code => reject(new Error(`${name} exited with ${code}`)))
    let address = ''
    createInterface({ input: child.stderr! }).on('line', text => {
      // A line that is no log record says why the command cannot start.
      if (!text.startsWith('{')) return void process.stderr.write(`${name}: ${text}\n`)
      const line = JSON.parse(text) as Line
      const { level, msg } = line
      if (level >= WARNING) process.stderr.write(`${name}: ${text}\n`)
      if (msg === 'listening') address = line.address!
      if (msg === ready) resolve({ child, address })
    })
  })
}

/** The largest resident set that a process has had, in MiB. */
export function peakMemory({ pid }: ChildProcess): number {
  const status = readFileSync(`/proc/${pid}/status`, 'utf8')
  return Number(/^VmHWM:\s+(\d+) kB$/m.exec(status)?.[1]) / MIB
}

/** The CPU time that a process has used, in ms. */
export function cpuTimeMs({ pid }: ChildProcess): number {
  const stat = readFileSync(`/proc/${pid}/stat`, 'utf8')
  // The name, in parentheses, may have blanks. User and system time are the fields 14 and 15, in hundredths of a second.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  return (Number(fields[11]) + Number(fields[12])) * 10
}
