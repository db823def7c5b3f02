// Finds clients that vanished without closing their connection, after a power failure or a pulled cable. While data is in flight to such a
// client, TCP waits for a quarter of an hour before it gives up, and Node offers no way to shorten that. Linux reports the number of
// unanswered retransmissions.

import { readFile } from 'node:fs/promises'
import type { Socket } from 'node:net'
import { endianness } from 'node:os'

/** A client is silent after this many unanswered retransmissions: usually after 6 s, and after 2 s if this machine has lost its own network. */
const SILENT_AT = 5
/** A client that is silent at this many checks in a row is lost. A single silent check may only mean that somebody is replugging a cable. */
const SILENT_CHECKS = 4
const CHECK_INTERVAL_MS = 15_000

/** Returns the kernel's table of TCP connections, as it stands in /proc/net/tcp. */
export type ReadTable = () => Promise<string>

/** Watches the sockets of long-lived streaming responses. */
export class LostClients {
  readonly #readTable: ReadTable
  readonly #intervalMs: number
  /** At how many checks in a row each client was silent. */
  readonly #sockets = new Map<Socket, number>()
  #isWaiting = false

  constructor(
    readTable: ReadTable = () => readFile('/proc/net/tcp', 'latin1'),
    intervalMs = CHECK_INTERVAL_MS,
  ) {
    this.#readTable = readTable
    this.#intervalMs = intervalMs
  }

  /** Closes the socket if its client vanishes, until the returned function is called. */
  watch(socket: Socket): () => void {
    this.#sockets.set(socket, 0)
    this.#wait()
    return () => void this.#sockets.delete(socket)
  }

  #wait(): void {
    if (this.#sockets.size === 0 || this.#isWaiting) return
    this.#isWaiting = true
    setTimeout(() => void this.#check(), this.#intervalMs).unref()
  }

  async #check(): Promise<void> {
    // Other systems have no such table. There, TCP decides alone.
    const silent = await this.#readTable().then(silentIn, () => new Set<string>())
    this.#isWaiting = false
    for (const [socket, before] of this.#sockets) {
      const checks = silent.size > 0 && silent.has(nameOf(socket)) ? before + 1 : 0
      if (checks !== before) this.#sockets.set(socket, checks)
      if (checks === SILENT_CHECKS) socket.destroy()
    }
    this.#wait()
  }
}

/** The connections whose other end does not answer, each as the table writes its two addresses. */
function silentIn(table: string): Set<string> {
  const silent = new Set<string>()
  for (const line of table.split('\n').slice(1)) {
    const [, local, remote, , , , resent = '', , probes = ''] = line.trim().split(/\s+/)
    // The table counts retransmissions in hexadecimal. A client with a full receive window gets window probes instead, counted in decimal.
    const count = Number.parseInt(resent, 16) + Number.parseInt(probes, 10)
    if (count >= SILENT_AT) silent.add(`${local} ${remote}`)
  }
  return silent
}

function nameOf({ localAddress, localPort, remoteAddress, remotePort }: Socket): string {
  return `${hex(localAddress, localPort)} ${hex(remoteAddress, remotePort)}`
}

/** An IPv4 address and its port. The kernel writes the address as a number in the byte order of the machine. */
function hex(address = '', port = 0): string {
  const parts = address.replace(/^::ffff:/, '').split('.')
  if (endianness() === 'LE') parts.reverse()
  const digits = (value: number, length: number): string =>
    value.toString(16).toUpperCase().padStart(length, '0')
  return `${parts.map(part => digits(Number(part), 2)).join('')}:${digits(port, 4)}`
}
