// Child processes that exit with their parent, even if it crashes: they notice its exit
// (src/framework/process/parent.ts).

import { type ChildProcess, spawn } from 'node:child_process'
import { closeSync, openSync, readFileSync } from 'node:fs'
import { EXIT_WITH_PARENT } from '../../framework/process/parent.ts'

const GRACE_MS = 3_000

export interface ChildOptions {
  readonly name: string
  /** A JavaScript file. */
  readonly program: string
  readonly args: readonly string[]
  /** Added to this process' environment. */
  readonly env: Readonly<Record<string, string>>
  /** Receives standard error, and also standard output if there is no `onLine`. */
  readonly logFile: string
  readonly onLine?: (line: string) => void
}

export class Child {
  readonly name: string
  readonly logFile: string
  /** Resolves with the exit status, or the name of the terminating signal. */
  readonly ended: Promise<number | NodeJS.Signals>
  readonly #process: ChildProcess
  #running = true

  constructor({ name, program, args, env, logFile, onLine }: ChildOptions) {
    this.name = name
    this.logFile = logFile
    const log = openSync(logFile, 'a')
    this.#process = spawn(process.execPath, [program, ...args], {
      // A process group of its own: the terminal's Ctrl-C reaches the parent, which ends its children in order.
      detached: true,
      stdio: ['pipe', onLine ? 'pipe' : log, log],
      env: { ...process.env, ...env, [EXIT_WITH_PARENT]: '1' },
    })
    closeSync(log)
    this.#process.stdin?.on('error', () => {})
    if (onLine) lines(this.#process, onLine)
    this.ended = new Promise(resolve => {
      const end = (status: number | NodeJS.Signals): void => {
        this.#running = false
        resolve(status)
      }
      this.#process
        .on('exit', (status, signal) => end(status ?? signal ?? 1))
        .on('error', () => end(1))
    })
  }

  get running(): boolean {
    return this.#running
  }

  /** Sends the signal, and SIGKILL after `graceMs`. Resolves when the child and its process group are gone. */
  async stop(signal: NodeJS.Signals = 'SIGTERM', graceMs = GRACE_MS): Promise<void> {
    this.#signal(signal)
    const killTimer = setTimeout(() => this.#signal('SIGKILL'), graceMs)
    await this.ended
    clearTimeout(killTimer)
    const { pid } = this.#process
    if (pid === undefined) return
    try {
      process.kill(-pid, 'SIGKILL')
    } catch {
      // ESRCH: nothing is left of the group.
    }
  }

  /** The last lines of the child's log, for an error message. */
  lastWords(count = 10): string {
    try {
      return readFileSync(this.logFile, 'utf8').trimEnd().split('\n').slice(-count).join('\n')
    } catch {
      return ''
    }
  }

  #signal(signal: NodeJS.Signals): void {
    if (this.#running) this.#process.kill(signal)
  }
}

function lines(child: ChildProcess, onLine: (line: string) => void): void {
  let rest = ''
  child.stdout?.setEncoding('utf8').on('data', (text: string) => {
    const parts = (rest + text).split('\n')
    rest = parts.pop() ?? ''
    for (const part of parts) onLine(part)
  })
}
