// Metrics of a server's process, under the names that Prometheus' own libraries use, and of the disk that it works on.

import { statfs } from 'node:fs/promises'
import type { Metrics } from '../../actors/metrics.ts'

export function measureProcess(metrics: Metrics): void {
  metrics.gauge(
    'process/cpu_seconds',
    () => {
      const { user, system } = process.cpuUsage()
      return (user + system) / 1e6
    },
    { help: 'CPU time used by this process.', counts: true },
  )
  metrics.gauge(
    'process/resident_memory_bytes',
    () => process.memoryUsage.rss(),
    'Resident memory of this process.',
  )
  const startedAt = Date.now() / 1000 - process.uptime()
  metrics.gauge(
    'process/start_time_seconds',
    () => startedAt,
    'Start time of this process, in seconds since the Unix epoch.',
  )
}

/** A file system that does not respond, such as a network mount whose server is down, must not hold up all other metrics. */
const STATFS_TIMEOUT_MS = 500

export function measureDisk(metrics: Metrics, workDir: string): void {
  const gauge = (name: string, of: 'bavail' | 'blocks', help: string): void => {
    metrics.gauge(
      `system/work_dir_${name}_bytes`,
      async () => {
        let timer: NodeJS.Timeout | undefined
        const late = new Promise<undefined>(resolve => {
          timer = setTimeout(() => resolve(undefined), STATFS_TIMEOUT_MS)
        })
        const found = await Promise.race([statfs(workDir), late]).finally(() => clearTimeout(timer))
        return found ? found[of] * found.bsize : Number.NaN
      },
      help,
    )
  }
  gauge('free', 'bavail', 'Free space of the file system that holds --work_dir.')
  gauge('total', 'blocks', 'Size of the file system that holds --work_dir.')
}
