// Caches each container's last measured usage. Most containers are idle most of the time. A container that has used no CPU time since the
// last measurement has started no process, allocated no memory and read no file. So its statistics are unchanged, except for memory that
// the kernel reclaims. One short file per container tells whether it has used CPU time.

import type { Clock } from '../../../actors/clock.ts'
import type { ContainerStatistics } from '../spec/usage.ts'

/** Cached statistics expire after 50% to 100% of this time, so that idle containers are not all measured again at once. */
const MAX_AGE_MS = 20_000
const STEPS = 16

interface Known {
  readonly activity: string
  readonly statistics: ContainerStatistics
  readonly untilMs: number
}

export class LastUsage {
  readonly #clock: Pick<Clock, 'now'>
  readonly #activity: (containerId: string) => string | undefined
  readonly #known = new Map<string, Known>()
  #count = 0

  /** `activity` returns a text that changes whenever the container gets processor time; undefined if that cannot be known. */
  constructor(
    clock: Pick<Clock, 'now'>,
    activity: (containerId: string) => string | undefined = () => undefined,
  ) {
    this.#clock = clock
    this.#activity = activity
  }

  /** Returns the same object as before if the container was idle since then, and otherwise the result of `measure`. */
  of(containerId: string, measure: () => ContainerStatistics): ContainerStatistics {
    // Read before measuring: what happens during the measurement then shows the next time.
    const activity = this.#activity(containerId)
    const nowMs = this.#clock.now()
    const known = this.#known.get(containerId)
    if (known && known.activity === activity && nowMs < known.untilMs) return known.statistics
    const statistics = measure()
    // Packets arrive without using the container's processor time.
    if (activity === undefined || statistics.net_rx_bytes !== undefined) {
      this.#known.delete(containerId)
      return statistics
    }
    const step = this.#count++ % STEPS
    const untilMs = nowMs + (MAX_AGE_MS / 2) * (1 + step / STEPS)
    this.#known.set(containerId, { activity, statistics, untilMs })
    return statistics
  }

  /** Forgets a container that has ended, or has new limits. */
  drop(containerId: string): void {
    this.#known.delete(containerId)
  }
}
