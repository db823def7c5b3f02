// Looks up the host's paths that containers are to see.

import { existsSync, realpathSync, statSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { makeDirectories } from './make-directories.ts'

export interface MachinePaths {
  /** The kind of thing at a path; undefined if nothing is there. */
  readonly kindOf: (path: string) => 'file' | 'directory' | undefined
  /** The path with all symbolic links followed; undefined if nothing is there. */
  readonly resolve: (path: string) => string | undefined
  /** Creates a directory that is missing, if the operator allows that for this path. */
  readonly make?: (path: string) => void
}

/** The kind of thing at a path; undefined if nothing is there. Whatever is not a directory (a device, a socket) counts as a file. */
export function kindOfPath(path: string): 'file' | 'directory' | undefined {
  const found = statSync(path, { throwIfNoEntry: false })
  if (found?.isDirectory()) return 'directory'
  return found ? 'file' : undefined
}

export const machinePaths: MachinePaths = {
  kindOf: kindOfPath,
  resolve: path => {
    try {
      return realpathSync(path)
    } catch {
      return undefined
    }
  },
}

/**
 * The host's paths, where missing directories are made if they lie below one of `directories`. Links are followed first: whoever
 * may write below `directories` could otherwise have root make directories elsewhere.
 */
export function machinePathsWith(directories: readonly string[]): MachinePaths {
  const tops = directories.map(withoutLinks)
  return {
    ...machinePaths,
    make: path => {
      const made = withoutLinks(path)
      if (tops.some(top => made.startsWith(`${top}/`))) makeDirectories(made)
    },
  }
}

/** The path with all symbolic links followed, also where its end does not exist yet. */
function withoutLinks(path: string): string {
  const wanted = resolve(path)
  let there = wanted
  while (!existsSync(there)) there = dirname(there)
  return join(realpathSync(there), wanted.slice(there.length))
}
