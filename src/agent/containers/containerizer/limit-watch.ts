// Kills containers that exceed their resource limits. One timer serves all containers.

import type { Clock } from '../../../actors/clock.ts'
import type { Logger } from '../../../base/log.ts'
import type { Isolator } from '../isolators/isolator.ts'
import type { Launcher } from '../launchers/launcher.ts'
import type { Resume } from '../spec/local-actor.ts'
import type { Limitation } from '../spec/usage.ts'

/** Isolators are polled for limitations every `WATCH_MS`, or less often if polling would take more than `WATCH_SHARE` of the time. */
const WATCH_MS = 1_000
const WATCH_SHARE = 0.02
/** A poll also takes long if it waits behind many launches. */
const MAX_WATCH_MS = 5_000

export interface Watched {
  readonly id: string
  readonly pid: number
  /** Why the container is being killed; set once it has exceeded a limit. */
  limitation: Limitation | undefined
}

export interface LimitWatchOptions {
  readonly isolators: readonly Isolator[]
  /** The running containers. Polling pauses while there are none. */
  readonly containers: ReadonlyMap<string, Watched>
  readonly launcher: Pick<Launcher, 'killTree'>
  readonly resume: Resume
  readonly clock: Clock
  readonly log: Logger
}

export class LimitWatch {
  readonly #o: LimitWatchOptions
  readonly #isolators: readonly Isolator[]
  #isRunning = false

  constructor(options: LimitWatchOptions) {
    this.#o = options
    this.#isolators = options.isolators.filter(isolator => 'limitation' in isolator)
  }

  /** Called when there is a new container. */
  begin(): void {
    if (this.#isRunning || this.#isolators.length === 0) return
    this.#isRunning = true
    this.#pollIn(WATCH_MS)
  }

  /** The limit that a container exceeded; undefined if there is none, or if its cgroups have just been removed. */
  async limitationOf(id: string): Promise<Limitation | undefined> {
    for (const isolator of this.#isolators) {
      try {
        const found = await isolator.limitation?.(id)
        if (found) return found
      } catch {
        // The next isolator may still know.
      }
    }
    return undefined
  }

  #pollIn(ms: number): void {
    this.#o.clock.delay(ms, () => void this.#poll())
  }

  async #poll(): Promise<void> {
    const { containers, launcher, resume, clock, log } = this.#o
    const startedAtMs = clock.now()
    const watched = [...containers.values()].filter(({ limitation }) => !limitation)
    // Concurrently, so that the cgroup files of all containers are read in one batch.
    const limitations = await resume(Promise.all(watched.map(({ id }) => this.limitationOf(id))))
    for (const [index, container] of watched.entries()) {
      const limitation = limitations[index]
      if (!limitation || containers.get(container.id) !== container) continue
      container.limitation = limitation
      const { reason } = limitation
      log.info(
        { container_id: container.id, reason },
        'killing container that exceeded a resource limit',
      )
      launcher.killTree(container.pid, 'SIGKILL')
    }
    this.#isRunning = containers.size > 0
    if (!this.#isRunning) return
    const pauseMs = (clock.now() - startedAtMs) / WATCH_SHARE
    this.#pollIn(Math.min(MAX_WATCH_MS, Math.max(WATCH_MS, pauseMs)))
  }
}
