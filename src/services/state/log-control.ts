// The log level of this process. It is set permanently, or for a time after which the permanent
// level returns.

import type { Timer } from '../../actors/clock.ts'
import type { Logger } from '../../base/log.ts'
import type { LogControl } from './context.ts'

export function logControl(
  log: Pick<Logger, 'level' | 'setLevel'>,
  delay: (ms: number, then: () => void) => Timer,
): LogControl {
  let usual = log.level
  let back: Timer | undefined
  return {
    get level() {
      return log.level
    },
    setLevel: (level, seconds) => {
      back?.cancel()
      log.setLevel?.(level)
      if (seconds === undefined) usual = level
      else back = delay(seconds * 1000, () => log.setLevel?.(usual))
    },
  }
}
