// Kills containers that exceed their resource limits. One timer serves all containers.

import type { Clock } from '../../../actors/clock.ts'
import type { Logger } from '../../../base/log.ts'
import type { Isolator } from '../isolators/isolator.ts'
import type { Launcher } from '../launchers/launcher.ts'
import type { Limitation } from '../spec/usage.ts'

/** Isolators are polled for limitations every `WATCH_MS`, or less often if polling would take more than `WATCH_SHARE` of the time. */
const WATCH_MS = 1_000
const WATCH_SHARE = 0.02

export interface Watched {
  readonly id: string
  readonly pid: number
  /** Why the container is being killed; set once it has exceeded a limit. */
  limitation: Limitation | undefined
}

export interface LimitWatchOptions {
  readonly isolators: readonly Isolator[]
  /** The containers that run. When there are none, the watch pauses. */
  readonly containers: ReadonlyMap<string, Watched>
  readonly launcher: Pick<Launcher, 'killTree'>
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
    this.#lookIn(WATCH_MS)
  }

  /** The limit that a container exceeded; undefined if there is none, or if its control groups have just been removed. */
  limitationOf(id: string): Limitation | undefined {
    for (const isolator of this.#isolators) {
      try {
        const found = isolator.limitation?.(id)
        if (found) return found
      } catch {
        // The next isolator may still know.
      }
    }
    return undefined
  }

  #lookIn(ms: number): void {
    const { containers, clock } = this.#o
    clock.delay(ms, () => {
      const startedAtMs = clock.now()
      for (const container of containers.values()) this.#look(container)
      this.#isRunning = containers.size > 0
      if (!this.#isRunning) return
      this.#lookIn(Math.max(WATCH_MS, (clock.now() - startedAtMs) / WATCH_SHARE))
    })
  }

  #look(container: Watched): void {
    if (container.limitation) return
    const { launcher, log } = this.#o
    container.limitation = this.limitationOf(container.id)
    if (!container.limitation) return
    const { reason } = container.limitation
    log.info({ container_id: container.id, reason }, 'a container took too much; ending it')
    launcher.killTree(container.pid, 'SIGKILL')
  }
}
