// Queries to Docker about this agent's containers. Decisions rest only on exit statuses and structured output. Error texts are only shown
// to people: they differ between versions of Docker, podman has its own, and a container's program can print the same words.

import { UserError } from '../../../base/errors.ts'
import type { DockerCommand } from './docker-command.ts'
import { type DockerState, errorSummary, parseInspect, parseNames } from './docker-state.ts'
import { LABEL } from './run-options.ts'

const TIMEOUT_MS = 10_000
/** How many containers one `docker inspect` names. */
const BATCH_SIZE = 200

export class DockerQueries {
  readonly #docker: Pick<DockerCommand, 'run'>
  /** The value of the label that marks this agent's containers. */
  readonly #token: string

  constructor(docker: Pick<DockerCommand, 'run'>, token: string) {
    this.#docker = docker
    this.#token = token
  }

  /** Names of all containers, running or not. Rejects if Docker does not respond. */
  async names(timeoutMs?: number): Promise<string[]> {
    const filter = `label=${LABEL}=${this.#token}`
    const args = ['ps', '--all', '--no-trunc', `--filter=${filter}`, '--format={{.Names}}']
    const { ok, stdout, stderr } = await this.#docker.run(args, timeoutMs ? { timeoutMs } : {})
    if (ok) return parseNames(stdout)
    const why = `Failed to list Docker containers: ${errorSummary(stderr)}`
    throw new UserError('unavailable', why)
  }

  /** Undefined if there is no such container. Rejects if Docker does not respond. */
  async inspect(name: string): Promise<DockerState | undefined> {
    const args = ['inspect', '--type=container', '--', name]
    const { ok, stdout, stderr } = await this.#docker.run(args, { timeoutMs: TIMEOUT_MS })
    if (ok) return parseInspect(stdout)[0]
    if (!(await this.names(TIMEOUT_MS)).includes(name)) return undefined
    throw new UserError('unavailable', errorSummary(stderr))
  }

  /** States by name. A container that was removed meanwhile has none. Rejects if Docker does not respond. */
  async inspectAll(names: readonly string[]): Promise<ReadonlyMap<string, DockerState>> {
    const states = new Map<string, DockerState>()
    for (let at = 0; at < names.length; at += BATCH_SIZE) {
      const some = names.slice(at, at + BATCH_SIZE)
      const args = ['inspect', '--type=container', '--', ...some]
      const { ok, stdout, stderr } = await this.#docker.run(args)
      // `docker inspect` fails if one container was just removed, but still prints the others.
      const left = ok ? [] : (await this.names()).filter(name => some.includes(name))
      if (stdout.trim() !== '') {
        for (const state of parseInspect(stdout)) states.set(state.name, state)
      }
      if (left.every(name => states.has(name))) continue
      const why = `Failed to inspect Docker containers: ${errorSummary(stderr)}`
      throw new UserError('unavailable', why)
    }
    return states
  }

  /** Returns those of `names` whose containers still exist; all of them if Docker does not respond. */
  async left(names: readonly string[]): Promise<readonly string[]> {
    try {
      const there = new Set(await this.names(TIMEOUT_MS))
      return names.filter(name => there.has(name))
    } catch {
      return names
    }
  }
}
