// A Unix socket for local clients of a server.

import { chmod, lstat, unlink } from 'node:fs/promises'
import { connect, createServer, type Socket } from 'node:net'
import { messageOf, UserError } from '../../base/errors.ts'

export interface LocalServer {
  /** Accepts no more connections, and removes the socket's file. */
  close(): void
}

/**
 * Listens at `path`, accessible to all local users. Replaces a stale socket. Rejects with a
 * `UserError` if the path is another kind of file, or a socket in use.
 */
export async function listenLocally(
  path: string,
  accept: (socket: Socket) => void,
): Promise<LocalServer> {
  await removeStaleSocket(path)
  const server = createServer(accept)
  await new Promise<void>((resolve, reject) => {
    server.once('error', error => {
      reject(new UserError('invalid_value', `Cannot listen at '${path}': ${messageOf(error)}`))
    })
    server.listen(path, resolve)
  })
  // To connect, a program needs the permission to write.
  await chmod(path, 0o666)
  return { close: () => void server.close() }
}

async function removeStaleSocket(path: string): Promise<void> {
  const stats = await lstat(path).catch(() => undefined)
  if (!stats) return
  if (!stats.isSocket()) {
    throw new UserError(
      'invalid_value',
      `Cannot listen at '${path}': the file exists and is not a socket.`,
    )
  }
  if (await isListening(path)) {
    throw new UserError('address_in_use', `Another process listens at '${path}'.`)
  }
  await unlink(path)
}

function isListening(path: string): Promise<boolean> {
  return new Promise(resolve => {
    const socket = connect(path, () => {
      socket.destroy()
      resolve(true)
    })
    socket.once('error', () => resolve(false))
  })
}
