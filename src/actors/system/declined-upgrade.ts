// Ignores an `Upgrade` header for anything but WebSocket, as RFC 9110, 7.8 allows. Java's HTTP client
// offers HTTP/2 with every request to http://.

import type { IncomingMessage, Server } from 'node:http'
import type { Duplex } from 'node:stream'

const UPGRADE_HEADERS: readonly string[] = ['upgrade', 'http2-settings']

export const isWebSocket = (request: IncomingMessage): boolean =>
  request.headers.upgrade?.toLowerCase() === 'websocket'

/**
 * The server's `shouldUpgradeCallback`, which older versions of Node ignore. Node 26 needs it: there
 * the body of an upgraded request is no longer left on the socket for `declineUpgrade`.
 */
export function shouldUpgrade(request: IncomingMessage): boolean {
  if (isWebSocket(request)) return true
  const { headers } = request
  for (const name of UPGRADE_HEADERS) delete headers[name]
  if (headers.connection) headers.connection = withoutUpgrade(headers.connection).trim()
  return false
}

/**
 * The fallback for Node without `shouldUpgradeCallback`. The server has already released the socket,
 * so it gets it back as a new connection, on which the request arrives without the upgrade headers.
 */
export function declineUpgrade(
  server: Server,
  request: IncomingMessage,
  socket: Duplex,
  rest: Buffer,
): void {
  const { method, url, httpVersion, rawHeaders } = request
  const lines = [`${method} ${url} HTTP/${httpVersion}`]
  for (let i = 0; i < rawHeaders.length; i += 2) {
    const [name, value] = [rawHeaders[i]!, rawHeaders[i + 1]!]
    const lower = name.toLowerCase()
    if (UPGRADE_HEADERS.includes(lower)) continue
    lines.push(`${name}: ${lower === 'connection' ? withoutUpgrade(value) : value}`)
  }
  const head = Buffer.from(`${lines.join('\r\n')}\r\n\r\n`, 'latin1')
  socket.unshift(Buffer.concat([head, rest]))
  server.emit('connection', socket)
}

const withoutUpgrade = (connection: string): string =>
  connection
    .split(',')
    .filter(option => !UPGRADE_HEADERS.includes(option.trim().toLowerCase()))
    .join(',')
