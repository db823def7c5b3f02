// The real network: WebSocket messages (RFC 6455), on the port that also serves HTTP.

import { randomFillSync } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import type { Duplex } from 'node:stream'
import { WebSocket, WebSocketServer } from 'ws'
import type { CutOff } from '../peers/peer-metrics.ts'
import {
  BROKEN,
  type Channel,
  type ChannelEvents,
  CONNECTION_REFUSED,
  type Transport,
} from '../peers/transport.ts'
import type { Address } from '../pid.ts'
import type { HttpServer } from './http-server.ts'

/** The WebSocket subprotocol of this project. */
const SUBPROTOCOL = 'mesos-ts.1'
/** How long a closing handshake may take before the socket is dropped. */
const CLOSE_TIMEOUT_MS = 500
const DIAL_TIMEOUT_MS = 10_000
/**
 * Limit on the bytes received during the handshake, so that unauthenticated peers take little
 * memory.
 */
const MAX_GREETING_BYTES = 64 * 1024
/** RFC 6455 allows 123 bytes of reason. */
const MAX_REASON_BYTES = 123

type Accept = (channel: Channel) => Omit<ChannelEvents, 'opened'>

export class WebSocketTransport implements Transport {
  readonly #sockets = new Set<WebSocket>()
  readonly #maxMessageBytes: number
  readonly #server: WebSocketServer
  readonly #http: HttpServer | undefined
  #accept: Accept | undefined

  /** Without `http`, this process only dials. Others reach it over the connections that it opened. */
  constructor(options: { readonly maxMessageBytes: number; readonly http?: HttpServer }) {
    this.#maxMessageBytes = options.maxMessageBytes
    this.#http = options.http
    this.#server = new WebSocketServer({
      noServer: true,
      clientTracking: false,
      perMessageDeflate: false,
      maxPayload: options.maxMessageBytes,
      handleProtocols: () => SUBPROTOCOL,
    })
    if (this.#http) {
      this.#http.upgrade = (request, socket, head) => this.#upgrade(request, socket, head)
    }
  }

  onChannel(accept: Accept): void {
    this.#accept = accept
  }

  dial(address: Address, events: ChannelEvents): void {
    let ws: WebSocket
    try {
      ws = new WebSocket(`ws://${address}/`, SUBPROTOCOL, {
        perMessageDeflate: false,
        maxPayload: this.#maxMessageBytes,
        handshakeTimeout: DIAL_TIMEOUT_MS,
        generateMask,
      })
    } catch {
      // The address is neither a name nor an IP address, such as 1.2.3.4.5:80.
      setImmediate(() => events.closed(`invalid address ${address}`))
      return
    }
    const byteLimit = new HandshakeByteLimit(ws)
    // Watch the socket only after the library listens to it. Otherwise the library would miss the bytes that came
    // together with the answer to the upgrade.
    ws.once('upgrade', ({ socket }) => ws.once('open', () => byteLimit.watch(socket)))
    ws.once('open', () => events.opened(new WebSocketChannel(ws, address, byteLimit)))
    this.#wire(ws, events, byteLimit)
  }

  async close(): Promise<void> {
    this.#accept = undefined
    const open = [...this.#sockets]
    const closed = open.map(ws => new Promise<void>(resolve => ws.once('close', () => resolve())))
    let limit: NodeJS.Timeout | undefined
    for (const ws of open) ws.close(1001, 'shutting down')
    await Promise.race([
      Promise.all(closed),
      new Promise(resolve => {
        limit = setTimeout(resolve, CLOSE_TIMEOUT_MS)
      }),
    ])
    clearTimeout(limit)
    for (const ws of this.#sockets) ws.terminate()
    await this.#http?.close()
  }

  #upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): void {
    const accept = this.#accept
    // A browser sends the origin of the page that opens the socket. Pages may not connect here.
    if (request.headers.origin !== undefined || !accept) return refuse(socket, '403 Forbidden')
    const offered = request.headers['sec-websocket-protocol']?.split(',').map(name => name.trim())
    if (!offered?.includes(SUBPROTOCOL)) return refuse(socket, '400 Bad Request')
    this.#server.handleUpgrade(request, socket, head, ws => {
      const byteLimit = new HandshakeByteLimit(ws)
      byteLimit.watch(socket)
      const remote = `${request.socket.remoteAddress}:${request.socket.remotePort}`
      this.#wire(ws, accept(new WebSocketChannel(ws, remote, byteLimit)), byteLimit)
    })
  }

  #wire(ws: WebSocket, events: Omit<ChannelEvents, 'opened'>, byteLimit: HandshakeByteLimit): void {
    this.#sockets.add(ws)
    let failure: string | undefined
    let cutOff: CutOff | undefined
    ws.on('error', (error: NodeJS.ErrnoException) => {
      // If a name has several addresses, the error's own message is empty.
      failure ??= isRefusal(error) ? `${CONNECTION_REFUSED} ${ws.url}` : error.message
      cutOff ??= cutOffOf(error.code)
    })
    ws.on('message', (data, isBinary) => {
      if (isBinary) return events.message(data as Buffer)
      failure ??= 'received a text message'
      cutOff ??= 'malformed'
      ws.close(1003, 'binary messages only')
    })
    ws.on('close', (code, reason) => {
      this.#sockets.delete(ws)
      if (byteLimit.wasCutOff) return events.closed("the peer's greeting is too large", 'greeting')
      const how = code === NO_CLOSE_FRAME ? BROKEN : `closed with code ${code}`
      events.closed(failure ?? (reason.length > 0 ? reason.toString() : how), cutOff)
    })
  }
}

/** The code for a connection that ended without a closing message (RFC 6455, 7.4.1). */
const NO_CLOSE_FRAME = 1006

/**
 * Messages of this size or more are sent with a mask of zeros, so that neither side has to go through all their bytes.
 * Masks exist to keep scripts in browsers from sending bytes that a proxy takes for a cacheable response, and no such
 * script sends here. Smaller messages have a real mask all the same, since it costs nothing.
 */
const UNMASKED_BYTES = 1024

/** Random bytes for masks. Fetching four bytes from the system takes as long as filling this whole buffer. */
const maskPool = Buffer.alloc(4_096)
let used = maskPool.length
let masked = true

/** Called by `ws` for each frame that the dialling side sends. */
function generateMask(mask: Buffer): void {
  if (!masked) return void mask.fill(0)
  if (used === maskPool.length) {
    randomFillSync(maskPool)
    used = 0
  }
  maskPool.copy(mask, 0, used, used + 4)
  used += 4
}

class WebSocketChannel implements Channel {
  readonly #ws: WebSocket
  readonly #byteLimit: HandshakeByteLimit
  readonly remote: string

  constructor(ws: WebSocket, remote: string, byteLimit: HandshakeByteLimit) {
    this.#ws = ws
    this.remote = remote
    this.#byteLimit = byteLimit
  }

  accepted(): void {
    this.#byteLimit.accepted()
  }

  get bufferedBytes(): number {
    return this.#ws.bufferedAmount
  }

  send(bytes: Uint8Array): void {
    if (this.#ws.readyState !== WebSocket.OPEN) return
    masked = bytes.length < UNMASKED_BYTES
    this.#ws.send(bytes)
    masked = true
  }

  pause(paused: boolean): void {
    if (paused) this.#ws.pause()
    else this.#ws.resume()
  }

  close(reason: string, abort = false): void {
    if (this.#ws.readyState === WebSocket.CLOSED) return
    if (abort) return this.#ws.terminate()
    // A paused socket would not read the other side's closing message.
    this.#ws.resume()
    this.#ws.close(1000, reason.replaceAll(/[^ -~]/g, '?').slice(0, MAX_REASON_BYTES))
    const limit = setTimeout(() => this.#ws.terminate(), CLOSE_TIMEOUT_MS)
    this.#ws.once('close', () => clearTimeout(limit))
  }
}

/** Counts the bytes received during the handshake, and aborts the connection above the limit. */
class HandshakeByteLimit {
  readonly #ws: WebSocket
  #socket: Duplex | undefined
  #receivedBytes = 0
  #accepted = false
  wasCutOff = false

  constructor(ws: WebSocket) {
    this.#ws = ws
  }

  watch(socket: Duplex): void {
    this.#socket = socket
    socket.on('data', this.#count)
  }

  accepted(): void {
    this.#accepted = true
    this.#socket?.off('data', this.#count)
  }

  readonly #count = (chunk: Buffer): void => {
    // `ws` gets each chunk first, so this very chunk may have completed the handshake. It may hold more than the greeting.
    if (this.#accepted) return
    this.#receivedBytes += chunk.length
    if (this.#receivedBytes <= MAX_GREETING_BYTES) return
    this.wasCutOff = true
    this.#ws.terminate()
  }
}

/** The reason to count for an error of `ws` that the other side caused; undefined for all other errors. */
function cutOffOf(code: string | undefined): CutOff | undefined {
  if (!code?.startsWith('WS_ERR_')) return undefined
  const tooLarge = code.endsWith('_MESSAGE_LENGTH') || code.endsWith('_BUFFERED_PARTS')
  return tooLarge ? 'message_too_large' : 'malformed'
}

function refuse(socket: Duplex, status: string): void {
  // Without a listener, the error of a client that has disconnected would end this process.
  socket.on('error', () => {})
  socket.end(`HTTP/1.1 ${status}\r\nconnection: close\r\ncontent-length: 0\r\n\r\n`)
}

/** Whether the connection was refused; for a name with several addresses, at all of them. */
function isRefusal(error: NodeJS.ErrnoException): boolean {
  const all = error instanceof AggregateError ? (error.errors as NodeJS.ErrnoException[]) : [error]
  return all.every(({ code }) => code === 'ECONNREFUSED')
}
