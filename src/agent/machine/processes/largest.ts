// Which processes have the most memory.

import { readFileSync } from 'node:fs'
import { PAGE_BYTES } from './session-usage.ts'

const MB = 2 ** 20
const MAX_READ = 200
const MAX_NAMED = 3

/** The largest of these processes, as `java 60MB, sh 1MB`; empty if there is none any more. */
export function largestOf(pids: readonly string[]): string {
  return pids
    .slice(0, MAX_READ)
    .flatMap(pid => {
      try {
        const pages = Number(readFileSync(`/proc/${pid}/statm`, 'latin1').split(' ')[1])
        const name = readFileSync(`/proc/${pid}/comm`, 'utf8').trim()
        return { name, sizeMb: Math.round((pages * PAGE_BYTES) / MB) }
      } catch {
        // The process has exited.
        return []
      }
    })
    .sort((a, b) => b.sizeMb - a.sizeMb)
    .slice(0, MAX_NAMED)
    .map(({ name, sizeMb }) => `${name} ${sizeMb}MB`)
    .join(', ')
}
