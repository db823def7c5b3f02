// A UDP server whose replies come from the address that was asked; clients drop all others.
//
// Node does not report a datagram's destination (IP_PKTINFO). So a server on 0.0.0.0 has a socket
// for each address of the machine, as BIND does, and the wildcard socket gets only the rest.

import { createSocket, type RemoteInfo, type Socket } from 'node:dgram'
import { readFile } from 'node:fs/promises'
import { endianness, networkInterfaces } from 'node:os'

const ANY = '0.0.0.0'
const SCAN_INTERVAL_MS = 1_000
/** For addresses such as 127.0.1.1, which are local although no interface lists them. */
const MAX_LOOPBACK_SOCKETS = 64
const MAX_LOOKUPS = 16

export type Handler = (message: Buffer, reply: (answer: Uint8Array) => void) => void

export class UdpServer {
  readonly #handle: Handler
  readonly #sockets = new Map<string, Promise<Socket>>()
  readonly #loopbacks = new Set<string>()
  #port = 0
  #lookups = 0
  /** Set while the server listens on all addresses. */
  #timer: NodeJS.Timeout | undefined

  constructor(handle: Handler) {
    this.#handle = handle
  }

  /** Resolves with the port. */
  async listen(ip: string, port: number): Promise<number> {
    this.#port = port
    this.#port = (await this.#socketAt(ip, ip === ANY)).address().port
    if (ip === ANY) {
      this.#timer = setInterval(() => void this.#scan(), SCAN_INTERVAL_MS).unref()
      await this.#scan()
    }
    return this.#port
  }

  close(): void {
    clearInterval(this.#timer)
    this.#timer = undefined
    for (const ip of this.#sockets.keys()) this.#remove(ip)
  }

  async #scan(): Promise<void> {
    try {
      const all = Object.values(networkInterfaces()).flatMap(addresses => addresses ?? [])
      const own = all.filter(({ family }) => family === 'IPv4').map(({ address }) => address)
      const ips = new Set([ANY, ...own, ...this.#loopbacks])
      for (const ip of this.#sockets.keys()) if (!ips.has(ip)) this.#remove(ip)
      await Promise.all([...ips].map(ip => this.#socketAt(ip, true)))
    } catch {
      // The wildcard socket serves these addresses until the next scan.
    }
  }

  #socketAt(ip: string, reuseAddr: boolean): Promise<Socket> {
    const known = this.#sockets.get(ip)
    if (known) return known
    const socket = createSocket({ type: 'udp4', reuseAddr })
    socket.on('message', (message, from) => {
      // RFC 768: a sender that expects no reply has the port 0.
      if (from.port === 0) return
      if (ip === ANY && from.address.startsWith('127.'))
        void this.#fromLoopback(socket, message, from)
      else this.#receive(socket, message, from)
    })
    const bound = new Promise<Socket>((resolve, reject) => {
      // The listener stays: an ICMP message about a client that has gone must not end the process.
      socket.on('error', reject)
      socket.bind({ address: ip, port: this.#port, exclusive: true }, () => resolve(socket))
    })
    this.#sockets.set(ip, bound)
    bound.catch(() => {
      this.#sockets.delete(ip)
      socket.close()
    })
    return bound
  }

  #remove(ip: string): void {
    this.#sockets.get(ip)?.then(
      socket => socket.close(),
      () => {},
    )
    this.#sockets.delete(ip)
  }

  #receive(socket: Socket, message: Buffer, { address, port }: RemoteInfo): void {
    this.#handle(message, answer => {
      try {
        socket.send(answer, port, address, () => {})
      } catch {
        // The socket was closed meanwhile. The client retries.
      }
    })
  }

  /** The client is on this machine, so Linux can tell to which address its socket is connected. */
  async #fromLoopback(wildcard: Socket, message: Buffer, from: RemoteInfo): Promise<void> {
    let socket = wildcard
    if (this.#lookups < MAX_LOOKUPS && this.#loopbacks.size < MAX_LOOPBACK_SOCKETS) {
      this.#lookups++
      const table = await readFile('/proc/net/udp', 'latin1').catch(() => '')
      this.#lookups--
      const ip = peerIn(table, from.port, this.#port)
      if (ip?.startsWith('127.') && this.#timer) {
        this.#loopbacks.add(ip)
        socket = await this.#socketAt(ip, true).catch(() => wildcard)
      }
    }
    this.#receive(socket, message, from)
  }
}

/** A row of the table begins as in `12: 0100007F:A1B2 0101007F:0035`. */
function peerIn(table: string, localPort: number, peerPort: number): string | undefined {
  const hex = (port: number): string => port.toString(16).padStart(4, '0')
  const row = new RegExp(`:${hex(localPort)} (\\w{8}):${hex(peerPort)} `, 'i').exec(table)
  if (!row) return undefined
  const bytes = Buffer.from(row[1]!, 'hex')
  return (endianness() === 'LE' ? bytes.reverse() : bytes).join('.')
}
