import t from 'tap'
import type { LogThreshold } from '../../../src/base/log.ts'
import { logControl } from '../../../src/services/state/log-control.ts'

t.test('a temporary log level reverts to the last permanent one', t => {
  const log = {
    level: 'info' as LogThreshold,
    setLevel: (level: LogThreshold) => {
      log.level = level
    },
  }
  const timers: { ms: number; run: () => void }[] = []
  const control = logControl(log, (ms, run) => {
    timers.push({ ms, run })
    return { cancel: () => {} }
  })
  control.setLevel('debug')
  control.setLevel('error', 10)
  t.equal(control.level, 'error')
  t.equal(timers[0]?.ms, 10_000)
  timers[0]?.run()
  t.equal(control.level, 'debug')
  t.end()
})
