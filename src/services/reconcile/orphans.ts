// Stops instances whose app no longer exists, because the deployment that removed it was cancelled.

import type { Instance } from '../model/instance.ts'
import { KILL_RETRY_MS } from './instance-sets.ts'

export interface OrphanDecision {
  /** Instances as they are from now on. */
  readonly put: readonly Instance[]
  /** The part of `put` whose tasks are to be killed. */
  readonly kill: readonly Instance[]
  readonly forget: readonly Instance[]
  /** When to retry, in case a kill was lost. */
  readonly wakeAtMs: number
}

export function stopOrphans(instances: Iterable<Instance>, nowMs: number): OrphanDecision {
  const put: Instance[] = []
  const kill: Instance[] = []
  const forget: Instance[] = []
  let wakeAtMs = Infinity
  for (const instance of instances) {
    const { goal, state, killedAtMs = -Infinity } = instance
    if (goal === 'rest') forget.push(instance)
    else if (state === 'TASK_UNREACHABLE') {
      // The task is killed when its agent comes back.
      if (goal === 'run') put.push({ ...instance, goal: 'expunge' })
    } else {
      const isDue = goal === 'run' || nowMs < killedAtMs || nowMs >= killedAtMs + KILL_RETRY_MS
      if (isDue) kill.push({ ...instance, goal: 'stop', killedAtMs: nowMs })
      wakeAtMs = Math.min(wakeAtMs, (isDue ? nowMs : killedAtMs) + KILL_RETRY_MS)
    }
  }
  return { put: [...put, ...kill], kill, forget, wakeAtMs }
}
