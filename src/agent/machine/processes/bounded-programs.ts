// Runs programs and collects their output, with limits on concurrency, run time and output size.

import { type ChildProcessWithoutNullStreams } from 'node:child_process'
import { messageOf, UserError } from '../../../base/errors.ts'
import { killGroup } from './signal-to.ts'
import { spawnPiped } from './spawn-piped.ts'

const MAX_STDERR = 16 * 2 ** 10
/** How long output is awaited after a program has exited: processes that it left running may keep its output open forever. */
const OUTPUT_MS = 1_000

/** A program to run. */
export interface CommandRequest {
  readonly argv: readonly [string, ...string[]]
  /** The whole environment. */
  readonly env: Readonly<Record<string, string>>
  readonly input?: string | undefined
  readonly stop?: AbortSignal | undefined
  /** Absent: there is no limit. */
  readonly timeoutMs?: number | undefined
}

/** How a program ended, and its output. */
export interface CommandResult {
  /** Exit status; undefined if the program was killed or not started. */
  readonly code: number | undefined
  readonly stdout: string
  /** The beginning of what the program wrote to stderr. */
  readonly stderr: string
  /** Why the program was killed by the agent, or not started; otherwise empty. */
  readonly why: string
}

export class BoundedPrograms {
  readonly #maxConcurrent: number
  readonly #maxStdout: number
  readonly #waiting: (() => void)[] = []
  #running = 0

  /** `maxConcurrent`: how many commands run concurrently; others wait. */
  constructor(maxConcurrent: number, maxStdout: number) {
    this.#maxConcurrent = maxConcurrent
    this.#maxStdout = maxStdout
  }

  /** Rejects only if `argv` cannot be a command line, because it is too long or has a NUL. */
  async run(request: CommandRequest): Promise<CommandResult> {
    if (this.#running >= this.#maxConcurrent) await new Promise<void>(go => this.#waiting.push(go))
    else this.#running++
    try {
      return await this.runBeside(request)
    } finally {
      const next = this.#waiting.shift()
      if (next) next()
      else this.#running--
    }
  }

  /** As `run`, but exempt from the concurrency limit. */
  runBeside({ argv, env, input, stop, timeoutMs }: CommandRequest): Promise<CommandResult> {
    return new Promise(resolve => {
      const [program, ...args] = argv
      const [stdout, stderr]: [Buffer[], Buffer[]] = [[], []]
      let [outBytes, errBytes] = [0, 0]
      let why = ''
      let child: ChildProcessWithoutNullStreams
      try {
        // `detached` gives the program a process group, by which it is killed with all that it has started.
        child = spawnPiped(program, args, { cwd: '/', env, stdio: 'pipe', detached: true })
      } catch (error) {
        if (!(error instanceof UserError)) throw error
        return resolve({ code: undefined, stdout: '', stderr: '', why: error.message })
      }
      const kill = (reason: string): void => {
        why ||= reason
        killGroup(child)
      }
      child.stdin.on('error', () => {})
      child.stdin.end(input ?? '')
      child.stdout.on('data', (bytes: Buffer) => {
        outBytes += bytes.length
        if (outBytes > this.#maxStdout) kill('the command printed too much output')
        else stdout.push(bytes)
      })
      child.stderr.on('data', (bytes: Buffer) => {
        if (errBytes < MAX_STDERR) stderr.push(bytes)
        errBytes += bytes.length
      })
      const timer =
        timeoutMs === undefined
          ? undefined
          : setTimeout(() => kill(`the command timed out after ${timeoutMs / 1_000} s`), timeoutMs)
      const stopped = (): void => kill('the command was cancelled')
      stop?.addEventListener('abort', stopped)
      if (stop?.aborted) stopped()
      const done = (code: number | null): void => {
        clearTimeout(timer)
        stop?.removeEventListener('abort', stopped)
        resolve({
          code: why === '' ? (code ?? undefined) : undefined,
          stdout: Buffer.concat(stdout).toString('utf8'),
          stderr: Buffer.concat(stderr).toString('utf8').slice(0, MAX_STDERR),
          why,
        })
      }
      child.once('error', error => {
        why ||= messageOf(error)
        done(null)
      })
      child.once('exit', code => {
        const timeout = setTimeout(() => {
          child.stdout.destroy()
          child.stderr.destroy()
        }, OUTPUT_MS)
        child.once('close', () => {
          clearTimeout(timeout)
          done(code)
        })
      })
    })
  }
}
