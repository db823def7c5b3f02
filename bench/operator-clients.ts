// The load of operators on a master: commands in processes of their own, and browsers.

import { execFile } from 'node:child_process'
import { Agent, get, type IncomingHttpHeaders } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import type { Scope } from './scope.ts'

export interface Path {
  readonly path: string
  /** Whether it is a page of a list, which must be fast. */
  readonly isPage?: boolean
}

interface Cost {
  readonly ms: number
  readonly cpuMs: number
  /** Whether a run had a non-zero exit status, for example after a timeout on a busy machine. */
  readonly hasFailed: boolean
}

interface Response {
  readonly ms: number
  readonly bytes: number
  readonly status: number
  readonly headers: IncomingHttpHeaders
}

const STARTS = 3
/** Prints the elapsed time, the CPU time and the exit status. */
const TIMED = 'TIMEFORMAT="%R %U %S"; time "$@" >/dev/null 2>&1; echo "$?" >&2'

export class OperatorClients {
  readonly #master: string
  readonly #agent = new Agent({ keepAlive: true })

  constructor(scope: Scope, master: string) {
    this.#master = master
    scope.defer(() => this.#agent.destroy())
  }

  /** A command of `mesos`, the best of a few. */
  run = (words: readonly string[]): Promise<Cost> => this.#best(['dist/mesos.js', ...words])

  bare = (): Promise<Cost> => this.#best(['--eval', '0'])

  async #best(args: readonly string[]): Promise<Cost> {
    const env = { ...process.env, MESOS_MASTER: this.#master, MESOS_CLI_CONFIG: '/dev/null' }
    const all: Cost[] = []
    for (let i = 0; i < STARTS; i++) {
      const words = ['-c', TIMED, 'bash', process.execPath, ...args]
      const { stderr } = await promisify(execFile)('bash', words, { env })
      const [real = 0, user = 0, system = 0, status] = stderr.trim().split(/\s+/).map(Number)
      all.push({ ms: real * 1_000, cpuMs: (user + system) * 1_000, hasFailed: status !== 0 })
    }
    const least = (of: 'ms' | 'cpuMs'): number => Math.min(...all.map(it => it[of]))
    return { ms: least('ms'), cpuMs: least('cpuMs'), hasFailed: all.some(it => it.hasFailed) }
  }

  /** Reads a path to its end. Rejects if the master refuses it. */
  ask(path: string, headers: Readonly<Record<string, string>> = {}): Promise<Response> {
    const fromMs = performance.now()
    return new Promise((resolve, reject) => {
      const request = get(`http://${this.#master}${path}`, { agent: this.#agent, headers }, it => {
        let bytes = 0
        it.on('data', (piece: Buffer) => {
          bytes += piece.length
        })
        it.once('end', () => {
          const { statusCode: status = 0 } = it
          const ms = performance.now() - fromMs
          if (status === 200 || status === 304) resolve({ ms, bytes, status, headers: it.headers })
          else reject(new Error(`${path} returned status ${status}`))
        })
      })
      request.once('error', reject)
    })
  }

  /** `count` browsers poll these paths every second, with ETags. */
  async browse(count: number, seconds: number, paths: readonly string[]): Promise<void> {
    const browser = async (number: number): Promise<void> => {
      const known = new Map<string, string>()
      await sleep((number / count) * 1_000)
      for (let second = 0; second < seconds; second++) {
        const nextMs = performance.now() + 1_000
        await Promise.all(
          paths.map(async path => {
            const etag = known.get(path)
            const { headers } = await this.ask(path, etag ? { 'if-none-match': etag } : {})
            if (headers.etag !== undefined) known.set(path, headers.etag)
          }),
        )
        if (second + 1 < seconds) await sleep(Math.max(0, nextMs - performance.now()))
      }
    }
    await Promise.all(Array.from({ length: count }, (_, number) => browser(number)))
  }
}
