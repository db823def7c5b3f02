// Permissions of the directories above the sandboxes. Tasks of other users must be able to traverse them, though not to list them.

import { chmodSync, readdirSync, statSync } from 'node:fs'
import { dirname } from 'node:path'
import { agentsDir } from './paths.ts'

const PASSAGE = 0o011
/** Levels of directories below `slaves`: `<agent>/frameworks/<framework>/executors/<executor>/runs`. */
const LEVELS = 6
/** `executors` may hold thousands of directories. They are checked only if `executors` itself lacked the permission. */
const EXECUTORS = 2

/**
 * Gives everybody search permission on the agent's own directories above the sandboxes, which a previous agent process may have made under the
 * umask of a hardened host. Returns the work directory and those above it that lack this permission: they are the operator's, and stay
 * as they are.
 */
export function makeTraversable(workDir: string): string[] {
  open(agentsDir(workDir), LEVELS)
  const closed: string[] = []
  for (let at = workDir; ; at = dirname(at)) {
    if ((statSync(at).mode & 0o001) === 0) closed.push(at)
    if (at === dirname(at)) return closed
  }
}

function open(directory: string, levels: number): void {
  const found = statSync(directory, { throwIfNoEntry: false })
  if (!found?.isDirectory()) return
  const isClosed = (found.mode & PASSAGE) !== PASSAGE
  if (isClosed) chmodSync(directory, (found.mode & 0o7777) | PASSAGE)
  if (levels === 0 || (levels === EXECUTORS && !isClosed)) return
  for (const entry of readdirSync(directory, { withFileTypes: true })) {
    if (entry.isDirectory()) open(`${directory}/${entry.name}`, levels - 1)
  }
}
