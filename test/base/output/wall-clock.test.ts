// The wall clock follows the system clock, with the fraction that Date.now lacks.

import t from 'tap'
import { wallClock } from '../../../src/base/output/wall-clock.ts'

t.test(
  'the wall clock is within a millisecond of the system clock, also after that was set',
  async t => {
    let trueMs = 1_000_000.7
    let steadyMs = 5
    const wall = wallClock(
      () => Math.floor(trueMs),
      () => steadyMs,
    )
    const pass = (ms: number): void => {
      trueMs += ms
      steadyMs += ms
    }
    for (const setByMs of [0, 11 * 86_400_000, -3_600_000, 0.5]) {
      trueMs += setByMs
      for (let step = 0; step < 50; step++) {
        pass(0.13)
        t.ok(Math.abs(wall() - trueMs) < 2, `set by ${setByMs}, step ${step}`)
      }
    }
    const before = wall()
    pass(0.01)
    t.ok(wall() > before, 'two readings within a millisecond differ')
  },
)
