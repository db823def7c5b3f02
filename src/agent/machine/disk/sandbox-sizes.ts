// How much of the disk sandboxes take, by du(1).

import { spawnPiped } from '../processes/spawn-piped.ts'

/** Bytes that directories take, by their path; directories that are gone are left out. */
export type MeasureDisk = (directories: readonly string[]) => Promise<ReadonlyMap<string, number>>

/** Longer than du's line about one sandbox, a number and a path. More output than that is not kept. */
const MAX_LINE_BYTES = 5_000

/**
 * Runs du at the lowest priority. A file with several hard links counts once for each link, as in Mesos; other mounts are not entered. A
 * warning of du (a file vanished meanwhile) is not a failure.
 */
export function measureDisk(du: string, nice: string): MeasureDisk {
  return directories =>
    new Promise((resolve, reject) => {
      const args = ['-n', '19', du, '-s', '-l', '-x', '-0', '-B1', '--', ...directories]
      const child = spawnPiped(nice, args, { stdio: ['ignore', 'pipe', 'ignore'] })
      let output = ''
      child.stdout.on('data', (bytes: Buffer) => {
        if (output.length < directories.length * MAX_LINE_BYTES) output += bytes.toString()
      })
      child.once('error', reject)
      child.once('close', () => resolve(parseSizes(output)))
    })
}

/** Reads du's records, which end in a zero byte: a number of bytes, a tab and a path. */
export function parseSizes(output: string): Map<string, number> {
  const sizes = new Map<string, number>()
  for (const line of output.split('\0')) {
    const tab = line.indexOf('\t')
    const bytes = Number(line.slice(0, tab))
    if (tab > 0 && Number.isSafeInteger(bytes)) sizes.set(line.slice(tab + 1), bytes)
  }
  return sizes
}
