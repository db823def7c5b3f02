// Creates directories as `mkdir -p` does.

import { mkdirSync, statSync } from 'node:fs'
import { dirname, resolve } from 'node:path'

const MODE = 0o755

/**
 * Creates a directory and all missing ones above it. Throws the system's error. Node's own recursive mkdir is not used: it never returns if
 * a directory cannot be made although the one above exists, as in /proc.
 */
export function makeDirectories(path: string): void {
  const missing: string[] = []
  let at = resolve(path)
  while (statSync(at, { throwIfNoEntry: false }) === undefined) {
    missing.push(at)
    at = dirname(at)
  }
  for (const directory of missing.toReversed()) make(directory)
}

function make(path: string): void {
  try {
    mkdirSync(path, MODE)
  } catch (error) {
    // Another process has made it meanwhile.
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error
  }
}
