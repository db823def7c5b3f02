// Connections to mail servers.

import { connect as connectPlain, isIP, type Socket } from 'node:net'
import { connect as connectEncrypted } from 'node:tls'
import type { MailLine, MailServer } from '../../jobs/notices/mail.ts'

const TIMEOUT_MS = 30_000

export async function dialMail({ host, port, isEncrypted }: MailServer): Promise<MailLine> {
  const socket = isEncrypted
    ? connectEncrypted({ port, ...named(host) })
    : connectPlain({ host, port })
  await opened(socket, isEncrypted ? 'secureConnect' : 'connect')
  return new SocketLine(socket, host, isEncrypted)
}

/** The server's certificate must match `host`. SNI is sent only for host names, not for IP addresses. */
const named = (host: string) => ({ host, ...(isIP(host) === 0 && { servername: host }) })

/** Resolves when the socket can be used. */
function opened(socket: Socket, event: 'connect' | 'secureConnect'): Promise<void> {
  return new Promise((resolve, reject) => {
    socket.setTimeout(TIMEOUT_MS, () =>
      socket.destroy(new Error('the mail server does not answer')),
    )
    socket.once(event, () => {
      socket.off('error', reject)
      resolve()
    })
    socket.once('error', reject)
  })
}

class SocketLine implements MailLine {
  isEncrypted: boolean
  readonly #host: string
  #socket: Socket
  #text = ''
  #error: Error | undefined
  #wake = (): void => {}

  constructor(socket: Socket, host: string, isEncrypted: boolean) {
    this.#host = host
    this.isEncrypted = isEncrypted
    this.#socket = this.#follow(socket)
  }

  #follow(socket: Socket): Socket {
    const fail = (error: Error): void => {
      this.#error ??= error
      this.#wake()
    }
    socket.on('data', (chunk: Buffer) => {
      this.#text += chunk.toString('latin1')
      this.#wake()
    })
    socket.on('error', fail)
    socket.on('close', () => fail(new Error('the mail server has ended the connection')))
    return socket
  }

  async read(): Promise<string> {
    for (;;) {
      const end = this.#text.indexOf('\n')
      if (end !== -1) {
        const line = this.#text.slice(0, end).replace(/\r$/, '')
        this.#text = this.#text.slice(end + 1)
        return line
      }
      if (this.#text.length > MAX_LETTERS) throw new Error('the mail server says too much')
      if (this.#error) throw this.#error
      await new Promise<void>(resolve => (this.#wake = resolve))
    }
  }

  write(text: string): void {
    this.#socket.write(text)
  }

  async encrypt(isStrict: boolean): Promise<void> {
    this.#socket.removeAllListeners('data')
    // Text received before the TLS handshake may have been injected by anybody.
    this.#text = ''
    const socket = connectEncrypted({
      socket: this.#socket,
      ...named(this.#host),
      rejectUnauthorized: isStrict,
    })
    await opened(socket, 'secureConnect')
    this.#socket = this.#follow(socket)
    this.isEncrypted = true
  }

  end(): void {
    this.#socket.end()
  }
}

const MAX_LETTERS = 64 * 1024
