// The directory in which a run of chaos keeps logs and work_dirs, and what a signal does to the run.

import { chmodSync, mkdtempSync, rmSync } from 'node:fs'
import { constants, tmpdir } from 'node:os'
import { join } from 'node:path'

/**
 * Makes the directory. On SIGINT and SIGTERM, `stop` ends the processes of the run; then the directory is removed unless it is to be kept,
 * and this process ends.
 */
export function openRunDirectory(keep: boolean, stop: () => Promise<void>): string {
  const dir = mkdtempSync(join(tmpdir(), 'mesos-chaos-'))
  chmodSync(dir, 0o755) // tasks of other accounts have to get to their sandboxes
  const end = async (signal: 'SIGINT' | 'SIGTERM'): Promise<void> => {
    await stop()
    if (!keep) rmSync(dir, { recursive: true, force: true })
    process.exit(128 + constants.signals[signal])
  }
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => void end(signal))
  return dir
}
