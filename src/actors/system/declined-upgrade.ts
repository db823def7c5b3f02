// Some clients offer to switch to another protocol, by the header `Upgrade`. Java's own client does so with every request to
// http://, since it would prefer HTTP/2. A server need not take up the offer (RFC 9110, 7.8): it answers as if the client had not asked.

import type { IncomingMessage, Server } from 'node:http'
import type { Duplex } from 'node:stream'

/** Headers that only concern the other protocol. */
const OF_UPGRADE: readonly string[] = ['upgrade', 'http2-settings']

/**
 * Serves a request for which Node has emitted `upgrade`. Node has given the connection away by then, so the connection is handed to the
 * server as a new one, on which the same request arrives without the upgrade headers.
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
    if (OF_UPGRADE.includes(lower)) continue
    lines.push(`${name}: ${lower === 'connection' ? withoutUpgrade(value) : value}`)
  }
  const head = Buffer.from(`${lines.join('\r\n')}\r\n\r\n`, 'latin1')
  socket.unshift(Buffer.concat([head, rest]))
  server.emit('connection', socket)
}

const withoutUpgrade = (connection: string): string =>
  connection
    .split(',')
    .filter(option => !OF_UPGRADE.includes(option.trim().toLowerCase()))
    .join(',')
