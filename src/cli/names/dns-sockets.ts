// DNS over UDP and TCP, at one port.

import { createSocket, type Socket as Datagrams } from 'node:dgram'
import { createServer, type Socket } from 'node:net'
import { seconds } from '../../base/duration.ts'
import { messageOf, UserError } from '../../base/errors.ts'
import type { Inlets } from '../../naming/names.ts'

export interface Place {
  readonly ip: string
  readonly port: number
}

export interface DnsServer {
  readonly port: number
  close(): void
}

/** DNS queries are short. Longer messages are dropped, since they would only cost time. */
const MOST_QUESTION_BYTES = 4_096
const IDLE_MS = seconds(10)
const MOST_CONNECTIONS = 1_000
/** A client that does not read its answers is disconnected when this many bytes are queued. */
const MOST_UNREAD_BYTES = 2 ** 20

/** Rejects with a `UserError` that says what to do if the port cannot be bound. */
export async function listenForQuestions(
  { ip, port }: Place,
  ask: Inlets['asked'],
): Promise<DnsServer> {
  const datagrams = createSocket('udp4')
  datagrams.on('message', (message, { address, port: from }) => {
    if (message.length > MOST_QUESTION_BYTES) return
    ask(message, 'udp', answer => datagrams.send(answer, from, address, () => {}))
  })
  const server = createServer(socket => serve(socket, ask))
  server.maxConnections = MOST_CONNECTIONS
  try {
    const chosen = await bound(datagrams, { ip, port })
    await new Promise<void>((resolve, reject) => {
      server.once('error', reject).listen({ host: ip, port: chosen }, resolve)
    })
    return {
      port: chosen,
      close: () => {
        datagrams.close()
        server.close()
      },
    }
  } catch (error) {
    throw refused({ ip, port }, error)
  }
}

function bound(datagrams: Datagrams, { ip, port }: Place): Promise<number> {
  return new Promise((resolve, reject) => {
    datagrams.once('error', reject)
    datagrams.bind({ address: ip, port, exclusive: true }, () => {
      // An ICMP message about a client that has gone must not end the server.
      datagrams.off('error', reject).on('error', () => {})
      resolve(datagrams.address().port)
    })
  })
}

function refused({ ip, port }: Place, error: unknown): UserError {
  const { code } = error as NodeJS.ErrnoException
  const at = `${ip}:${port}`
  if (code === 'EACCES') {
    return new UserError('forbidden', `This user may not listen at port ${port}.`, {
      hint: `Run as root, or let systemd give the right (AmbientCapabilities=CAP_NET_BIND_SERVICE), or take another port: --port=8053.`,
    })
  }
  if (code === 'EADDRINUSE') {
    return new UserError('conflict', `Another DNS server listens at ${at}.`, {
      hint: 'Take one address of the machine (--ip) or another port (--port).',
    })
  }
  return new UserError('unavailable', `Cannot listen at ${at}: ${messageOf(error)}`)
}

/** Over TCP each message is prefixed with its length. A client may send several queries on one connection. */
function serve(socket: Socket, ask: Inlets['asked']): void {
  let unread: Buffer = Buffer.alloc(0)
  socket.setTimeout(IDLE_MS, () => socket.destroy())
  socket.on('error', () => socket.destroy())
  const reply = (answer: Uint8Array): void => {
    if (socket.writableLength > MOST_UNREAD_BYTES) socket.destroy()
    else if (socket.writable) socket.write(framed(answer))
  }
  socket.on('data', piece => {
    unread = Buffer.concat([unread, piece])
    while (unread.length >= 2) {
      const end = 2 + unread.readUInt16BE()
      if (end > MOST_QUESTION_BYTES) return void socket.destroy()
      if (unread.length < end) return
      ask(unread.subarray(2, end), 'tcp', reply)
      unread = unread.subarray(end)
    }
  })
}

export function framed(message: Uint8Array): Buffer {
  const length = Buffer.alloc(2)
  length.writeUInt16BE(message.length)
  return Buffer.concat([length, message])
}
