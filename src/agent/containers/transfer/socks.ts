// Connects through a SOCKS proxy. This module and its library are loaded on first use.

import { lookup } from 'node:dns/promises'
import { once } from 'node:events'
import type { Socket } from 'node:net'
import { SocksClient } from 'socks'
import { messageOf } from '../../../base/errors.ts'
import type { Proxy } from './proxies.ts'

interface Target {
  readonly host: string
  readonly port: number
}

/** `connection` is the connection to the proxy, which may still be connecting. Resolves with the socket when the proxy has connected it to the target. */
export async function throughSocks(
  connection: Socket,
  { kind, host, port, login }: Proxy,
  target: Target,
  signal: AbortSignal,
): Promise<Socket> {
  const close = (): void => void connection.destroy(signal.reason as Error)
  signal.addEventListener('abort', close)
  try {
    await once(connection, 'connect')
    const isSocks4 = kind.startsWith('socks4')
    // With SOCKS 4a and 5h the proxy resolves the name; with 4 and 5 this host does.
    const isByProxy = kind === 'socks4a' || kind === 'socks5h'
    const found = isByProxy ? undefined : await lookup(target.host, isSocks4 ? { family: 4 } : {})
    const [userId, ...password] = login?.toString().split(':') ?? []
    const { socket } = await SocksClient.createConnection({
      existing_socket: connection,
      proxy: {
        host,
        port,
        type: isSocks4 ? 4 : 5,
        ...(userId !== undefined && { userId, password: password.join(':') }),
      },
      command: 'connect',
      destination: { host: found?.address ?? target.host, port: target.port },
    })
    return socket
  } catch (error) {
    connection.destroy()
    const why = `the proxy ${host}:${port} failed to connect: ${messageOf(error)}`
    throw new Error(why, { cause: error })
  } finally {
    signal.removeEventListener('abort', close)
  }
}
