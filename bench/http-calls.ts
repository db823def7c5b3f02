// A minimal HTTP client, so that the master is the bottleneck. It sends one call at a time on each
// keep-alive connection.

import { connect, type Socket } from 'node:net'

const ACCEPTED = 'HTTP/1.1 202'
const HEAD_END = '\r\n\r\n'

export class HttpCalls {
  readonly #port: number
  readonly #head: string
  readonly #maxConnections: number
  readonly #free = new Set<Socket>()
  readonly #inFlight = new Map<Socket, Uint8Array>()
  readonly #waiting: Uint8Array[] = []
  #open = 0

  /** `headers`: those of each call, with CRLF behind each. */
  constructor(port: number, headers: string, connections: number) {
    this.#port = port
    this.#head = `POST /api/v1/scheduler HTTP/1.1\r\nHost: master\r\n${headers}Content-Length: `
    this.#maxConnections = connections
  }

  send(body: Uint8Array): void {
    const [socket] = this.#free
    if (socket) return this.#write(socket, body)
    this.#waiting.push(body)
    if (this.#open < this.#maxConnections) this.#connect()
  }

  #connect(): void {
    this.#open++
    const socket = connect(this.#port, '127.0.0.1')
    socket.setNoDelay(true)
    socket.once('connect', () => this.#next(socket))
    // The master closes connections that are not used for a while, and may do so just when a call is sent.
    socket.once('close', () => {
      this.#open--
      this.#free.delete(socket)
      const body = this.#inFlight.get(socket)
      this.#inFlight.delete(socket)
      if (body) this.send(body)
    })
    socket.on('error', () => {})
    let response = ''
    socket.on('data', bytes => {
      response += bytes.toString('latin1')
      if (!response.startsWith(ACCEPTED)) throw new Error(`the master rejected a call: ${response}`)
      if (!response.endsWith(HEAD_END)) return
      response = ''
      this.#inFlight.delete(socket)
      this.#next(socket)
    })
  }

  #next(socket: Socket): void {
    const body = this.#waiting.shift()
    if (body) this.#write(socket, body)
    else this.#free.add(socket)
  }

  #write(socket: Socket, body: Uint8Array): void {
    this.#free.delete(socket)
    this.#inFlight.set(socket, body)
    socket.cork()
    socket.write(`${this.#head}${body.length}${HEAD_END}`, 'latin1')
    socket.write(body)
    socket.uncork()
  }
}
