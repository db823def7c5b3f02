// Runs the docker command.

import { homedir } from 'node:os'
import { delimiter, resolve } from 'node:path'
import { BoundedPrograms } from '../../machine/processes/bounded-programs.ts'
import { isExecutable } from '../../machine/executable.ts'

/** How many docker commands run at a time. Each takes some 30 MB for a quarter of a second. */
const MAX_COMMANDS = 8
const MAX_STDOUT = 16 * 2 ** 20
const TIMEOUT_MS = 60_000

/** Resources of the attached command, `docker start --attach`. It serves only its container, so it has no upper limit. */
export const CLIENT_RESOURCES = {
  resources: { cpus: 0.1, memMb: 32 },
  limits: { cpus: Number.POSITIVE_INFINITY, memMb: Number.POSITIVE_INFINITY },
}

export interface DockerResult {
  /** Whether the exit status was 0. */
  readonly ok: boolean
  /** Exit status. Undefined if the command was killed or not started. */
  readonly code: number | undefined
  readonly stdout: string
  readonly stderr: string
}

export interface DockerRun {
  readonly timeoutMs?: number
  readonly signal?: AbortSignal
  /** The command has no time limit, and does not count towards `MAX_COMMANDS`. */
  readonly isLong?: boolean
}

/** Absolute path of the command, since the guard has another PATH. Undefined if there is no such command. */
export function findCommand(name: string, path: string): string | undefined {
  const places = name.includes('/') ? [''] : path.split(delimiter).map(place => `${place}/`)
  return places.map(place => resolve(`${place}${name}`)).find(each => isExecutable(each))
}

/** Environment of the docker command. It holds nothing from tasks, whose variables could make the command load foreign code. */
export const commandEnvironment = (path: string): Readonly<Record<string, string>> => ({
  PATH: path,
  HOME: homedir(),
})

export class DockerCommand {
  /** The command and its global options. */
  readonly words: readonly [string, ...string[]]
  readonly env: Readonly<Record<string, string>>
  readonly #programs = new BoundedPrograms(MAX_COMMANDS, MAX_STDOUT)

  constructor(words: readonly [string, ...string[]], env: Readonly<Record<string, string>>) {
    this.words = words
    this.env = env
  }

  /** Rejects only if the arguments cannot be passed to a program: one contains a NUL, or there are too many. */
  async run(
    args: readonly string[],
    { timeoutMs, signal: stop, isLong }: DockerRun = {},
  ): Promise<DockerResult> {
    const request = { argv: [...this.words, ...args] as const, env: this.env, stop }
    const { code, stdout, stderr, why } = isLong
      ? await this.#programs.runBeside({ ...request, timeoutMs })
      : await this.#programs.run({ ...request, timeoutMs: timeoutMs ?? TIMEOUT_MS })
    return { ok: code === 0, code, stdout, stderr: why === '' ? stderr : `${stderr}\n${why}` }
  }
}
