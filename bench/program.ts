// Programs of benchmarks. Each is a process that gets commands from the harness over Node's IPC channel.

import type { ChildProcess } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { messageOf } from '../src/base/errors.ts'

/** A command that takes longer counts as failed. It may wait for a process that is gone. */
const COMMAND_TIMEOUT_MS = 60_000

/** The commands of a program. Arguments and results travel as JSON. */
export type Commands = Readonly<Record<string, (argument: never) => unknown>>

interface Request {
  readonly number: number
  readonly command: string
  readonly argument: unknown
}

type Response =
  | { readonly number: number; readonly result: unknown }
  | { readonly number: number; readonly error: string }

/** The commands that all programs have. */
const COMMON = {
  /** The CPU time that the process has used, user and system. */
  cpuMs(): number {
    const { user, system } = process.cpuUsage()
    return (user + system) / 1_000
  },
}

/** Serves commands. To be called by the program, which ends when the harness ends in whatever way. */
export function serveCommands<const C extends Commands>(own: C): C & typeof COMMON {
  const commands = { ...COMMON, ...own }
  // Ctrl-C reaches all processes of the group, and the harness may still need this one. So only the end of the channel ends it.
  process.on('SIGINT', () => {})
  process.on('disconnect', () => process.exit())
  process.on('message', (request: Request) => {
    void answer(commands, request).then(it => process.send?.(it))
  })
  return commands
}

async function answer(
  commands: Commands,
  { number, command, argument }: Request,
): Promise<Response> {
  try {
    const run = commands[command]
    if (!run) throw new Error(`no such command: ${command}`)
    return { number, result: await run(argument as never) }
  } catch (error) {
    return { number, error: messageOf(error) }
  }
}

/** The path of a built program of `bench/programs/`. */
export function programFile(name: string): string {
  return fileURLToPath(new URL(`./programs/${name}.js`, import.meta.url))
}

/** A program, as the harness sees it. */
export class Program<C extends Commands> {
  readonly name: string
  readonly #child: ChildProcess
  readonly #waiting = new Map<number, (answer: Response) => void>()
  #last = 0

  constructor(name: string, child: ChildProcess) {
    this.name = name
    this.#child = child
    child.on('message', (response: Response) => this.#settle(response))
    child.once('exit', (code, signal) => this.#failAll(`it exited with ${signal ?? code}`))
    child.once('error', error => this.#failAll(error.message))
  }

  get pid(): number | undefined {
    return this.#child.pid
  }

  kill(): void {
    this.#child.kill('SIGKILL')
  }

  /** Runs a command in the program. Rejects if the command fails or the program ends. */
  call<K extends keyof C & string>(
    command: K,
    ...[argument]: Parameters<C[K]>
  ): Promise<Awaited<ReturnType<C[K]>>> {
    const number = ++this.#last
    return new Promise((resolve, reject) => {
      const late = `no response within ${COMMAND_TIMEOUT_MS} ms`
      const limit = setTimeout(() => this.#settle({ number, error: late }), COMMAND_TIMEOUT_MS)
      this.#waiting.set(number, response => {
        clearTimeout(limit)
        if ('error' in response) reject(new Error(`${this.name}.${command}: ${response.error}`))
        else resolve(response.result as Awaited<ReturnType<C[K]>>)
      })
      if (this.#child.connected) this.#child.send({ number, command, argument } satisfies Request)
      else this.#failAll('it has exited')
    })
  }

  #settle(response: Response): void {
    const settle = this.#waiting.get(response.number)
    this.#waiting.delete(response.number)
    settle?.(response)
  }

  #failAll(error: string): void {
    for (const number of [...this.#waiting.keys()]) this.#settle({ number, error })
  }
}
