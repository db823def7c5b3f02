// The time of the machine's clock, with microseconds.

import { performance } from 'node:perf_hooks'

/**
 * Returns a function that tells the milliseconds since the Unix epoch. `Date.now` has no fraction, and the monotonic clock does not follow
 * when the machine's clock is set. So the fraction comes from the monotonic clock, and its offset from `Date.now` is measured again
 * as soon as the two differ by more than the missing fraction.
 */
export function wallClock(
  date: () => number = Date.now,
  steady: () => number = () => performance.now(),
): () => number {
  let distanceMs = Number.NaN
  return () => {
    const steadyMs = steady()
    const wholeMs = date()
    const fraction = steadyMs + distanceMs - wholeMs
    // A fraction of 1 or a little more is a delay between the two readings.
    if (!(fraction >= 0 && fraction < 2)) distanceMs = wholeMs - steadyMs
    return steadyMs + distanceMs
  }
}
