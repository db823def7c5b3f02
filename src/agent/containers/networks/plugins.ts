// Runs CNI plugins, and the few other programs that networks need.
//
// A plugin is the operator's program and runs as root in the agent's namespaces. Text from frameworks reaches a plugin only as JSON on
// its standard input, never in its environment or its name.

import { UserError } from '../../../base/errors.ts'
import { type CommandRequest, BoundedPrograms } from '../../machine/processes/bounded-programs.ts'
import { isExecutable } from '../../machine/executable.ts'

/** How many plugins run concurrently. More would mostly wait for the locks of iptables and of the address pool. */
const MAX_CONCURRENT = 8
const TIMEOUT_MS = 60_000
const MAX_STDOUT = 2 ** 20

export interface PluginOutput {
  readonly ok: boolean
  readonly stdout: string
  /** The program's standard error. Begins with the reason if the program was killed or not started. */
  readonly stderr: string
}

export interface Run extends Omit<CommandRequest, 'env'> {
  readonly env?: CommandRequest['env']
}

/** `path` is the PATH in which plugins look for programs such as iptables. */
export class Plugins {
  readonly directories: readonly string[]
  readonly #path: string
  readonly #programs = new BoundedPrograms(MAX_CONCURRENT, MAX_STDOUT)

  constructor(directories: readonly string[], path: string) {
    this.directories = directories
    this.#path = path
  }

  /** Path of a plugin. Throws a `UserError` if no directory has it. */
  find(type: string): string {
    const path = this.directories
      .map(directory => `${directory}/${type}`)
      .find(each => isExecutable(each))
    if (path !== undefined) return path
    const where = this.directories.join(':')
    throw new UserError('not_found', `CNI plugin '${type}' not found in ${where}`)
  }

  async run({ env, timeoutMs = TIMEOUT_MS, ...run }: Run): Promise<PluginOutput> {
    const { code, stdout, stderr, why } = await this.#programs.run({
      ...run,
      env: { PATH: this.#path, ...env },
      timeoutMs,
    })
    const message = [why, stderr.trim()].filter(text => text !== '')
    return { ok: code === 0, stdout, stderr: message.join('; ') }
  }
}
