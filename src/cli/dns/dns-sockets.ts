// DNS over UDP and TCP, at one port.

import { createServer, type Socket } from 'node:net'
import { seconds } from '../../base/duration.ts'
import { codeOf, messageOf, UserError } from '../../base/errors.ts'
import type { DnsInputs } from '../../discovery/dns-service.ts'
import { UdpServer } from './udp-server.ts'

export interface Endpoint {
  readonly ip: string
  readonly port: number
}

export interface DnsServer {
  readonly port: number
  close(): void
}

/** DNS queries are short. Longer messages are dropped, since they would only cost time. */
const MAX_QUERY_BYTES = 4_096
const IDLE_TIMEOUT_MS = seconds(10)
const MAX_CONNECTIONS = 1_000
/** A client that does not read its answers is disconnected when this many bytes are queued. */
const MAX_UNREAD_BYTES = 2 ** 20
/** A connection is not read while this many of its queries wait for their answers. */
const MAX_PENDING_QUERIES = 100

/** Rejects with a `UserError` that says what to do if the port cannot be bound. */
export async function listenForQueries(
  { ip, port }: Endpoint,
  onQuery: DnsInputs['query'],
): Promise<DnsServer> {
  const udp = new UdpServer((message, reply) => {
    if (message.length <= MAX_QUERY_BYTES) onQuery(message, 'udp', reply)
  })
  const tcp = createServer({ allowHalfOpen: true }, socket => serve(socket, onQuery))
  tcp.maxConnections = MAX_CONNECTIONS
  const close = (): void => {
    udp.close()
    tcp.close()
  }
  try {
    const chosen = await udp.listen(ip, port)
    await new Promise<void>((resolve, reject) => {
      // The listener stays: a later failure to accept a connection must not end the process.
      tcp.on('error', reject).listen({ host: ip, port: chosen }, resolve)
    })
    return { port: chosen, close }
  } catch (error) {
    close()
    throw listenError({ ip, port }, error)
  }
}

function listenError({ ip, port }: Endpoint, error: unknown): UserError {
  const code = codeOf(error)
  const at = `${ip}:${port}`
  if (code === 'EACCES') {
    return new UserError('forbidden', `No permission to listen on port ${port}.`, {
      hint: 'Run as root, grant the capability in systemd (AmbientCapabilities=CAP_NET_BIND_SERVICE), or use another port: --port=8053.',
    })
  }
  if (code === 'EADDRINUSE') {
    return new UserError('conflict', `Another DNS server is listening on ${at}.`, {
      hint: 'Choose a specific address with --ip, or another port with --port.',
    })
  }
  return new UserError('unavailable', `Cannot listen on ${at}: ${messageOf(error)}`)
}

/** Over TCP each message is prefixed with its length. A client may send several queries on one connection. */
function serve(socket: Socket, onQuery: DnsInputs['query']): void {
  let unread: Buffer = Buffer.alloc(0)
  let pending = 0
  const advance = (): void => {
    while (unread.length >= 2 && pending < MAX_PENDING_QUERIES && !socket.destroyed) {
      const end = 2 + unread.readUInt16BE()
      if (end > MAX_QUERY_BYTES) return void socket.destroy()
      if (unread.length < end) break
      const message = unread.subarray(2, end)
      unread = unread.subarray(end)
      pending++
      onQuery(message, 'tcp', reply)
    }
    if (pending >= MAX_PENDING_QUERIES) socket.pause()
    else socket.resume()
    // A client may close its side right after its last query, and still wait for the answers.
    if (socket.readableEnded && pending === 0) socket.end()
  }
  const reply = (answer: Uint8Array): void => {
    pending--
    if (socket.writableLength > MAX_UNREAD_BYTES) socket.destroy()
    else if (socket.writable) socket.write(framed(answer))
    queueMicrotask(advance)
  }
  socket.setTimeout(IDLE_TIMEOUT_MS, () => socket.destroy())
  socket.on('error', () => socket.destroy()).on('end', advance)
  socket.on('data', piece => {
    unread = Buffer.concat([unread, piece])
    advance()
  })
}

export function framed(message: Uint8Array): Buffer {
  const length = Buffer.alloc(2)
  length.writeUInt16BE(message.length)
  return Buffer.concat([length, message])
}
