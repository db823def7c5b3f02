// Runs long work for HTTP requests in short time slices, so that it does not delay frameworks and
// agents.

import type { Steps } from '../../base/steps.ts'
import type { MasterContext } from '../books/context.ts'

/** How long the master works without serving other events. */
const SLICE_MS = 4
/** The clock is read about every `POLL_MS`, and at least every `MAX_STEPS` steps. */
const POLL_MS = 2
const MAX_STEPS = 16

export interface Worker<T> {
  /** Called after each slice with its duration. */
  spent(ms: number): void
  /** `hasPaused`: whether other events were served meanwhile. */
  ended(value: T, hasPaused: boolean): void
}

/** Begins in this turn, and ends in it if the work is short. */
export function inSlices<T>(
  m: Pick<MasterContext, 'steadyMs' | 'delay'>,
  steps: Steps<T>,
  worker: Worker<T>,
): void {
  let stepsToLook = 1
  const work = (hasPaused: boolean): void => {
    const begunMs = m.steadyMs()
    for (let lookedAtMs = begunMs; ; ) {
      for (let i = 0; i < stepsToLook; i++) {
        const { done, value } = steps.next()
        if (!done) continue
        worker.spent(m.steadyMs() - begunMs)
        return worker.ended(value, hasPaused)
      }
      const nowMs = m.steadyMs()
      const fitting = Math.floor((stepsToLook * POLL_MS) / (nowMs - lookedAtMs))
      stepsToLook = Math.max(1, Math.min(fitting, 2 * stepsToLook, MAX_STEPS))
      lookedAtMs = nowMs
      if (nowMs - begunMs < SLICE_MS) continue
      worker.spent(nowMs - begunMs)
      m.delay(0, () => work(true))
      return
    }
  }
  work(false)
}
