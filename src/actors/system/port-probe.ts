// Probes a port, as health checks do. Redirects are not followed, because the probed server could use them to send this process anywhere.

import { request as httpRequest } from 'node:http'
import { request as httpsRequest } from 'node:https'
import { connect } from 'node:net'
import type { Duplex } from 'node:stream'
import { connect as connectTls } from 'node:tls'

/** Size limit for the headers of a response. */
const MAX_HEADER_BYTES = 16 * 1024

export interface ProbeTarget {
  readonly scheme: 'http' | 'https'
  readonly host: string
  readonly port: number
  readonly path: string
  /** Value of the `User-Agent` header. */
  readonly client: string
}

/** Resolves to the response status, without reading the body. Rejects if `signal` aborts first. */
export const probeStatus = async (
  page: ProbeTarget,
  signal: AbortSignal,
  socket?: Duplex,
): Promise<number> => (await probeHttp(page, signal, { socket, bytes: 0 })).status

export interface ProbeResponse {
  readonly status: number
  readonly contentType?: string
  readonly body: string
}

/** Like `probeStatus`, with at most the first `bytes` bytes of the body. */
export function probeHttp(
  { scheme, host, port, path, client }: ProbeTarget,
  signal: AbortSignal,
  { bytes, socket }: { readonly bytes: number; readonly socket?: Duplex | undefined },
): Promise<ProbeResponse> {
  const request = scheme === 'https' ? httpsRequest : httpRequest
  const options = {
    host,
    port,
    path,
    signal,
    maxHeaderSize: MAX_HEADER_BYTES,
    // Tasks use self-signed certificates.
    rejectUnauthorized: false,
    headers: { 'user-agent': client, accept: '*/*' },
    // With an `agent`, even `false`, Node would not use the given socket but make a connection of its own.
    ...(socket
      ? {
          createConnection: () =>
            scheme === 'https' ? connectTls({ socket, rejectUnauthorized: false }) : socket,
        }
      : { agent: false as const }),
  }
  return new Promise((resolve, reject) => {
    const outgoing = request(options, response => {
      const { 'content-type': contentType } = response.headers
      const pieces: Buffer[] = []
      let left = bytes
      const end = (): void => {
        resolve({
          status: response.statusCode ?? 0,
          ...(contentType !== undefined && { contentType }),
          body: Buffer.concat(pieces).toString(),
        })
        response.destroy()
      }
      if (left === 0) return end()
      response.on('data', (piece: Buffer) => {
        pieces.push(piece.subarray(0, left))
        left -= Math.min(left, piece.length)
        if (left === 0) end()
      })
      response.once('end', end).once('error', reject)
    })
    outgoing.once('error', reject)
    outgoing.end()
  })
}

/** Whether a port accepts connections. */
export function probeTcp(
  { host, port }: Pick<ProbeTarget, 'host' | 'port'>,
  signal: AbortSignal,
): Promise<boolean> {
  return new Promise(resolve => {
    const socket = connect({ host, port })
    const end = (succeeded: boolean): void => {
      signal.removeEventListener('abort', stop)
      socket.destroy()
      resolve(succeeded)
    }
    const stop = (): void => end(false)
    signal.addEventListener('abort', stop)
    socket.once('connect', () => end(true))
    socket.once('error', () => end(false))
  })
}
