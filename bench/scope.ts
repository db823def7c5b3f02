// Closes all that a benchmark has opened, whatever happens: child processes, which are ended by their pid, and temporary folders.

import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Commands, Program, programFile } from './program.ts'

/** The time that a child has to exit before it is killed. */
const EXIT_TIMEOUT_MS = 3_000

/** Things that are closed in the reverse order of their opening. */
export class Scope {
  readonly #closers: (() => void | Promise<void>)[] = []
  readonly #children = new Set<ChildProcess>()
  readonly #folders = new Set<string>()
  readonly #inner = new Set<Scope>()

  /** Runs `close` when the scope is closed. */
  defer(close: () => void | Promise<void>): void {
    this.#closers.push(close)
  }

  /** A scope inside this one, which can be closed earlier. */
  nested(): Scope {
    const inner = new Scope()
    this.#inner.add(inner)
    this.defer(() => {
      this.#inner.delete(inner)
      return inner.close()
    })
    return inner
  }

  /** Creates an empty folder. It is removed with all its content when the scope is closed. */
  temporaryFolder(): string {
    const folder = mkdtempSync(join(tmpdir(), 'mesos-bench-'))
    this.#folders.add(folder)
    this.defer(() => this.#remove(folder))
    return folder
  }

  /** Starts a process. When the scope is closed, the process gets SIGTERM, and later SIGKILL if it still runs. */
  start(command: string, args: readonly string[], options: SpawnOptions = {}): ChildProcess {
    const child = spawn(command, args, { stdio: ['ignore', 'ignore', 'inherit'], ...options })
    this.#children.add(child)
    child.once('exit', () => this.#children.delete(child))
    // A command that does not exist never exits. Whoever waits for an answer of the process notices by a time limit.
    child.once('error', () => this.#children.delete(child))
    this.defer(() => end(child))
    return child
  }

  /** Starts a program of `bench/programs/`, with these options for Node. It takes commands from this process. */
  program<C extends Commands>(name: string, options: readonly string[] = []): Program<C> {
    const args = ['--enable-source-maps', ...options, programFile(name)]
    const child = this.start(process.execPath, args, {
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
    })
    return new Program<C>(name, child)
  }

  /** Closes everything. If a `close` fails, the others still run, and the first error is thrown afterwards. */
  async close(): Promise<void> {
    // Signals all processes first, so that none logs errors about another's exit.
    for (const child of this.#children) child.kill('SIGTERM')
    const failures: unknown[] = []
    for (let close = this.#closers.pop(); close; close = this.#closers.pop()) {
      try {
        await close()
      } catch (error) {
        failures.push(error)
      }
    }
    if (failures.length > 0) throw failures[0]
  }

  /** For the end of this process, when nothing can be waited for any more. */
  closeNow(): void {
    for (const inner of this.#inner) inner.closeNow()
    for (const child of this.#children) child.kill('SIGKILL')
    for (const folder of this.#folders) this.#remove(folder)
  }

  #remove(folder: string): void {
    this.#folders.delete(folder)
    rmSync(folder, { recursive: true, force: true })
  }
}

async function end(child: ChildProcess): Promise<void> {
  if (child.pid === undefined || child.exitCode !== null || child.signalCode !== null) return
  const exited = once(child, 'exit')
  const limit = setTimeout(() => child.kill('SIGKILL'), EXIT_TIMEOUT_MS)
  await exited
  clearTimeout(limit)
}
