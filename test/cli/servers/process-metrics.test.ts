// Metrics of a daemon's process and disk.

import promises from 'node:fs/promises'
import t from 'tap'
import type { Metrics } from '../../../src/actors/metrics.ts'
import { measureDisk, measureProcess } from '../../../src/cli/servers/process-metrics.ts'
import { withoutPauses } from '../in-process.ts'
import { replaceBuiltin } from '../daemons.ts'

t.test('process and disk metrics are in seconds and bytes', async t => {
  const gauges = new Map<string, { read: () => unknown; about: unknown }>()
  const gauge = (name: string, read: () => unknown, about: unknown) =>
    gauges.set(name, { read, about })
  const metrics = { gauge } as unknown as Metrics
  const read = (name: string) => gauges.get(name)!.read()
  t.capture(process, 'cpuUsage', () => ({ user: 2e6, system: 5e5 }))
  t.capture(process, 'uptime', () => 30)
  t.capture(Date, 'now', () => 100_000)
  measureProcess(metrics)
  t.strictSame(
    ['cpu_seconds', 'start_time_seconds'].map(name => read(`process/${name}`)),
    [2.5, 70],
  )
  t.match(gauges.get('process/cpu_seconds')!.about, { counts: true })
  let found: Promise<object> = Promise.resolve({ bavail: 3, blocks: 10, bsize: 512 })
  replaceBuiltin(t, promises, 'statfs', () => found)
  measureDisk(metrics, '/work')
  t.equal(await read('system/work_dir_free_bytes'), 1_536)
  t.equal(await read('system/work_dir_total_bytes'), 5_120)
  found = new Promise(() => {})
  withoutPauses(t)
  t.ok(Number.isNaN(await read('system/work_dir_free_bytes')), 'a disk that is silent has no size')
})
