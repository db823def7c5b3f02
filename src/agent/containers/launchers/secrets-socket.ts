// How secrets get from the agent into a container: through a socket that the container's init reads before it runs anything else. So
// they are in no command line, in no environment and in no file of the host.

import type { ChildProcess } from 'node:child_process'
import type { Writable } from 'node:stream'
import type { Secret } from '../spec/launch-plan.ts'

/** The socket's file descriptor in the init, which uses 3 to 5 itself. */
export const SECRETS_FD = 6

/** Entries of `stdio` for `spawn`, after standard input, output and error. */
export const secretsStdio = (secrets: readonly Secret[]): ('ignore' | 'pipe')[] =>
  secrets.length === 0 ? [] : ['ignore', 'ignore', 'ignore', 'pipe']

/** Sends all secrets in a row. The init knows the length of each, and fails if one is incomplete. */
export function sendSecrets(child: ChildProcess, secrets: readonly Secret[]): void {
  if (secrets.length === 0) return
  const socket = (child.stdio as readonly unknown[])[SECRETS_FD] as Writable
  // An init that has given up closes the socket without reading.
  socket.on('error', () => socket.destroy())
  socket.end(Buffer.concat(secrets.map(({ data }) => data)))
}
