// Removes ended containers from Docker after `--docker_remove_delay`, many with one command.

import type { Clock } from '../../../actors/clock.ts'
import type { Logger } from '../../../base/log.ts'
import type { DockerCommand } from './docker-command.ts'
import { errorSummary } from './docker-state.ts'
import type { DockerQueries } from './docker-queries.ts'

/** How many containers one command removes. */
const BATCH_SIZE = 50
const RETRY_MS = 60_000

export interface RemovalsOptions {
  readonly docker: Pick<DockerCommand, 'run'>
  readonly queries: Pick<DockerQueries, 'left'>
  readonly delayMs: number
  readonly clock: Clock
  readonly log: Logger
}

export class Removals {
  readonly #o: RemovalsOptions
  /** Pending removals, sorted by the time when they are due. */
  readonly #due: { readonly atMs: number; readonly name: string }[] = []
  #isWaiting = false
  #isClosed = false

  constructor(options: RemovalsOptions) {
    this.#o = options
  }

  add(name: string, delayMs: number = this.#o.delayMs): void {
    const atMs = this.#o.clock.now() + delayMs
    const before = this.#due.findLastIndex(each => each.atMs <= atMs)
    this.#due.splice(before + 1, 0, { atMs, name })
    this.#wait()
  }

  close(): void {
    this.#isClosed = true
  }

  #wait(): void {
    const [first] = this.#due
    if (this.#isWaiting || !first || this.#isClosed) return
    this.#isWaiting = true
    const { clock } = this.#o
    clock.delay(Math.max(0, first.atMs - clock.now()), () => void this.#remove())
  }

  async #remove(): Promise<void> {
    const { clock, docker, queries, log } = this.#o
    const later = this.#due.findIndex(({ atMs }) => atMs > clock.now())
    const count = Math.min(BATCH_SIZE, later === -1 ? this.#due.length : later)
    const names = this.#due.splice(0, count).map(({ name }) => name)
    if (names.length > 0 && !this.#isClosed) {
      const { ok, stderr } = await docker.run(['rm', '--force', '--volumes', '--', ...names])
      const left = ok ? [] : await queries.left(names)
      if (left.length > 0 && !this.#isClosed) {
        const fields = { names: left, error: errorSummary(stderr) }
        log.warn(fields, 'failed to remove Docker containers; retrying')
        for (const name of left) this.add(name, RETRY_MS)
      }
    }
    this.#isWaiting = false
    this.#wait()
  }
}
