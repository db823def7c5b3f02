// Runs a long computation in time slices, so that it hardly delays actors and sockets.

import type { Steps } from '../base/steps.ts'
import type { Clock } from './clock.ts'

/** How long the work runs before it yields to the event loop. */
const SLICE_MS = 4

/** Runs `steps` to the end, and yields to the event loop between two steps whenever `SLICE_MS` have passed. */
export async function paced<T>(clock: Pick<Clock, 'now' | 'soon'>, steps: Steps<T>): Promise<T> {
  for (let startMs = clock.now(); ; ) {
    const { done, value } = steps.next()
    if (done) return value
    if (clock.now() - startMs < SLICE_MS) continue
    await new Promise<void>(resolve => clock.soon(resolve, true))
    startMs = clock.now()
  }
}
