// Starts programs that the agent has pipes to.
//
// If the process runs out of file descriptors, Node returns a child without streams, and emits the error a moment later. Code that uses a
// stream before it listens for errors then fails, and the agent dies of an unhandled error. If some of the pipes could be made, Node never
// closes them. So this first makes sure that there are enough descriptors.

import { spawn } from 'node:child_process'
import { closeSync, openSync } from 'node:fs'
import { messageOf, UserError } from '../../../base/errors.ts'

/** Each pipe has two ends. Node makes one more pipe, by which the child reports whether its program could be started. */
const MAX_PIPES = 4

/** As `spawn` of node:child_process, for up to four pipes. Throws a `UserError` if there are not enough file descriptors. */
export const spawnPiped = ((...words: Parameters<typeof spawn>) => {
  const [program] = words
  checkDescriptors(program)
  const child = spawn(...words)
  if (child.stdin !== undefined) return child
  // Another thread has used up the descriptors meanwhile.
  child.once('error', () => {})
  throw spawnError(program, OWN_LIMIT)
}) as typeof spawn

const OWN_LIMIT = 'the agent has reached its limit of open files (ulimit -n)'

const spawnError = (program: string, why: string): UserError =>
  new UserError('unavailable', `${program} could not be started: ${why}`)

function checkDescriptors(program: string): void {
  const files: number[] = []
  try {
    while (files.length < 2 * (MAX_PIPES + 1)) files.push(openSync('/dev/null', 'r'))
  } catch (error) {
    const isOwn = (error as NodeJS.ErrnoException).code === 'EMFILE'
    throw spawnError(program, isOwn ? OWN_LIMIT : messageOf(error))
  } finally {
    for (const file of files) closeSync(file)
  }
}
