// Decides how many workers of one kind a queue of builds needs. Pure. The caller repeats this after
// each change, and every second for the timeouts.

export interface Worker {
  /**
   * wanted: waits for an offer. starting: its task is launched. idle: polls for a build. busy: runs
   * a build. ending: is being killed, and still holds its resources.
   */
  readonly state: 'wanted' | 'starting' | 'idle' | 'busy' | 'ending'
  /** Since when it has been in this state. */
  readonly sinceMs: number
}

export interface StaffingRules {
  /** Maximum number of workers, in all states. */
  readonly most: number
  /** An idle worker is stopped after this time, unless a build is waiting. */
  readonly idleMs: number
  /**
   * A worker that has not polled this long after its launch is killed, and replaced if necessary.
   */
  readonly startMs: number
}

export interface Staffing<W extends Worker> {
  /** Number of workers to add. */
  readonly start: number
  /** Workers to stop. Nothing has to be killed for those in the state `wanted`. */
  readonly end: readonly W[]
}

export function staffing<W extends Worker>(
  waitingBuilds: number,
  workers: readonly W[],
  { most, idleMs, startMs }: StaffingRules,
  nowMs: number,
): Staffing<W> {
  const are = (state: Worker['state']) => workers.filter(worker => worker.state === state)
  const lasted = (worker: W) => nowMs - worker.sinceMs
  const [wanted, starting, idle] = [are('wanted'), are('starting'), are('idle')]
  const stuck = starting.filter(worker => lasted(worker) >= startMs)

  // Starting workers count. Otherwise a waiting build would get a new worker every second.
  const uncovered = Math.max(0, waitingBuilds - idle.length - (starting.length - stuck.length))
  const start = Math.min(uncovered - wanted.length, most - workers.length)
  // Pending workers are withdrawn when other workers have taken their builds.
  const withdrawn = wanted.slice(uncovered)

  const surplus = Math.max(0, idle.length - waitingBuilds)
  const expired = idle
    .filter(worker => lasted(worker) >= idleMs)
    .sort((a, b) => a.sinceMs - b.sinceMs)
    .slice(0, surplus)
  return { start: Math.max(0, start), end: [...withdrawn, ...stuck, ...expired] }
}

/**
 * The worker for the next build: the most recently idle one. With round robin, a few builds a
 * minute would keep all workers from reaching the idle timeout.
 */
export function nextWorker<W extends Worker>(workers: readonly W[]): W | undefined {
  let next: W | undefined
  for (const worker of workers) {
    if (worker.state === 'idle' && (!next || worker.sinceMs > next.sinceMs)) next = worker
  }
  return next
}
