// Erlang nodes as baselines. Each is a child process that reads commands as lines, and answers each with a line.
//
// Both nodes know the port of the one that listens, so they need no name server (epmd). They listen on loopback only.

import { type ChildProcess, execFileSync } from 'node:child_process'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { messageOf } from '../src/base/errors.ts'
import type { Scope } from './scope.ts'

const RESPONSE_TIMEOUT_MS = 60_000
const SOURCE = 'bench/programs/actors.erl'
const COOKIE = 'mesos-bench'

let missing: string | undefined | null = null

/** Why Erlang cannot be measured on this machine; undefined if it can. */
export function erlangMissing(): string | undefined {
  if (missing !== null) return missing
  try {
    execFileSync('erl', ['-noshell', '-eval', 'halt().'], { stdio: 'ignore' })
    missing = undefined
  } catch (error) {
    missing = (error as NodeJS.ErrnoException).code === 'ENOENT' ? NOT_INSTALLED : messageOf(error)
  }
  return missing
}

const NOT_INSTALLED = 'erlang-base is not installed (apt-get install erlang-base)'

/** One Erlang node that runs `bench/programs/actors.erl`. */
export class Erlang {
  readonly #child: ChildProcess
  readonly #waiting: { resolve: (line: string) => void; reject: (error: Error) => void }[] = []

  private constructor(child: ChildProcess) {
    this.#child = child
    createInterface({ input: child.stdout! }).on('line', line => {
      const waiting = this.#waiting.shift()
      if (waiting) waiting.resolve(line)
      else process.stderr.write(`erl: ${line}\n`)
    })
    child.once('error', error => this.#fail(error.message))
    child.once('exit', (code, signal) => this.#fail(`erl exited with ${signal ?? code}`))
  }

  /** Resolves when the node is ready for commands. */
  static async start(scope: Scope, folder: string, args: readonly string[] = []): Promise<Erlang> {
    const all = [
      '+P',
      '2000000',
      '-kernel',
      'logger_level',
      'none',
      ...args,
      '-noshell',
      '-pa',
      folder,
      '-s',
      'actors',
      'main',
    ]
    const erlang = new Erlang(scope.start('erl', all, { stdio: ['pipe', 'pipe', 'inherit'] }))
    await erlang.#line()
    return erlang
  }

  /** Runs a command; resolves to the numbers that it answers. */
  async run(...command: readonly (string | number)[]): Promise<readonly number[]> {
    const line = this.#line()
    this.#child.stdin!.write(`${command.join(' ')}\n`)
    const [word, ...numbers] = (await line).split(' ')
    if (word !== 'result') throw new Error(`erl, ${command[0]}: ${word} ${numbers.join(' ')}`)
    return numbers.map(Number)
  }

  #line(): Promise<string> {
    return new Promise((resolve, reject) => {
      const limit = setTimeout(() => this.#fail('no response from erl'), RESPONSE_TIMEOUT_MS)
      this.#waiting.push({
        resolve: line => {
          clearTimeout(limit)
          resolve(line)
        },
        reject: error => {
          clearTimeout(limit)
          reject(error)
        },
      })
    })
  }

  #fail(reason: string): void {
    for (const { reject } of this.#waiting.splice(0)) reject(new Error(reason))
  }
}

/** Compiles `actors.erl` into a temporary folder, and starts a node that talks to no other one. */
export async function openErlang(scope: Scope): Promise<Erlang> {
  return Erlang.start(scope, compile(scope))
}

/** Starts two nodes. `send` runs commands in the first one; `peer` is the name of the second one. */
export async function openErlangPair(scope: Scope): Promise<{ sender: Erlang; peer: string }> {
  const folder = compile(scope)
  const port = String(await freePort())
  const shared = ['-setcookie', COOKIE, '-start_epmd', 'false', '-erl_epmd_port', port]
  const loopback = ['-kernel', 'inet_dist_use_interface', '{127,0,0,1}']
  // The port is part of the name of the node that listens. The other node may have any name.
  const name = (it: string): string[] => ['-sname', `${it}@localhost`]
  await Erlang.start(scope, folder, [...name('receiver'), ...shared, ...loopback])
  const sender = await Erlang.start(scope, folder, [
    ...name('sender'),
    '-dist_listen',
    'false',
    ...shared,
  ])
  return { sender, peer: 'receiver@localhost' }
}

function compile(scope: Scope): string {
  const folder = scope.temporaryFolder()
  const options = `[report, {outdir, "${folder}"}]`
  const code = `{ok, _} = compile:file("${join(process.cwd(), SOURCE)}", ${options}), halt().`
  execFileSync('erl', ['-noshell', '-eval', code], { stdio: ['ignore', 'inherit', 'inherit'] })
  return folder
}

/** Another process may take the port before it is used; then the start fails with an error. */
function freePort(): Promise<number> {
  return new Promise((resolve, reject) => {
    const server = createServer().once('error', reject)
    server.listen(0, '127.0.0.1', () => {
      const address = server.address()
      server.close(() => resolve(typeof address === 'object' && address ? address.port : 0))
    })
  })
}
