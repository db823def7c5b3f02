// A minimal service: a port that responds to every HTTP request with ok.

import { createServer, type Socket } from 'node:net'
import { setImmediate as nextRound } from 'node:timers/promises'

const RESPONSE = 'HTTP/1.1 200 OK\r\nContent-Length: 2\r\nConnection: close\r\n\r\nok'

/**
 * All ports share one thread, so requests may be queued that a separate process would have served
 * before exiting. These extra turns of the event loop serve them.
 */
const LAST_ROUNDS = 3

/**
 * Listens on the port. Resolves to a function that closes it like a process exit: open connections
 * get no response.
 */
export function listenAt(host: string, port: number): Promise<() => Promise<void>> {
  const sockets = new Set<Socket>()
  const server = createServer(socket => {
    sockets.add(socket)
    socket.once('close', () => sockets.delete(socket))
    socket.on('error', () => socket.destroy())
    socket.once('data', () => socket.end(RESPONSE))
  })
  return new Promise((resolve, reject) => {
    server.once('error', reject)
    server.listen({ host, port }, () => {
      resolve(async () => {
        for (let i = 0; i < LAST_ROUNDS; i++) await nextRound()
        server.close()
        for (const socket of sockets) socket.destroy()
      })
    })
  })
}
