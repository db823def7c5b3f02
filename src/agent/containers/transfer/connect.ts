// Sends one GET request, directly or through a proxy, and waits for the response headers. Redirects are left to the caller.

import { once } from 'node:events'
import {
  type IncomingMessage,
  type OutgoingHttpHeaders,
  request,
  type RequestOptions,
} from 'node:http'
import { connect, isIP, type Socket } from 'node:net'
import { connect as connectTls, type SecureContext } from 'node:tls'
import type { Proxy } from './proxies.ts'
import { hostOf, portOf } from './url-parts.ts'

/** Connection timeout for each address of a host that has several. Node's default of 250 ms is too short for slow networks. */
const CONNECT_TIMEOUT_MS = 3_000
/** Maximum size of response headers. Some servers send long lists of cookies and policies. Node's limit is 16 KiB, curl's 300 KB. */
const MAX_HEADER_BYTES = 300_000

export interface HttpRequest {
  readonly url: URL
  readonly headers: OutgoingHttpHeaders
  readonly proxy: Proxy | undefined
  /** The certificates that are trusted. */
  readonly trust: () => Promise<SecureContext>
  /** Aborts the request and its response. */
  readonly signal: AbortSignal
}

export async function sendRequest(httpRequest: HttpRequest): Promise<IncomingMessage> {
  const { url, proxy, trust } = httpRequest
  const isSecure = url.protocol === 'https:'
  const secureContext = isSecure || proxy?.kind === 'https' ? await trust() : undefined
  const target = { host: hostOf(url), port: portOf(url) }
  const path = `${url.pathname}${url.search}`
  const headers = { ...httpRequest.headers, host: url.host }
  if (!proxy) {
    const socket = () => opened(target, isSecure ? secureContext : undefined)
    return responseTo(httpRequest, { path, headers, createConnection: socket })
  }
  if (!isSecure && !proxy.kind.startsWith('socks')) {
    return responseTo(httpRequest, {
      // The URL's user and password are in the headers already.
      path: `${url.protocol}//${url.host}${path}`,
      headers: { ...headers, ...loginTo(proxy) },
      createConnection: () => opened(proxy, proxy.kind === 'https' ? secureContext : undefined),
    })
  }
  const tunnel = proxy.kind.startsWith('socks')
    ? await viaSocks(proxy, target, httpRequest)
    : await viaConnect(proxy, target, secureContext, httpRequest)
  const socket = () => (isSecure ? secured(target.host, secureContext, { socket: tunnel }) : tunnel)
  return responseTo(httpRequest, { path, headers, createConnection: socket })
}

async function responseTo(
  { signal }: HttpRequest,
  options: RequestOptions,
): Promise<IncomingMessage> {
  // Like curl, the client accepts slightly malformed responses. That is safe: each connection carries one response, so none can be mistaken
  // for another.
  const more = { signal, maxHeaderSize: MAX_HEADER_BYTES, insecureHTTPParser: true }
  const outgoing = request({ ...options, ...more })
  const responded = once(outgoing, 'response') as Promise<[IncomingMessage]>
  // A connection can also break after the response has begun. The reader of the response then gets the error.
  outgoing.on('error', () => {}).end()
  const [response] = await responded
  return response
}

interface Target {
  readonly host: string
  readonly port: number
}

/** A connection that is being made, with TLS if there is a `context`. */
function opened({ host, port }: Target, context: SecureContext | undefined): Socket {
  const options = { host, port, autoSelectFamilyAttemptTimeout: CONNECT_TIMEOUT_MS }
  const socket = context ? secured(host, context, options) : connect(options)
  // A proxy may break the connection while no error listener is attached: between its own response and the request.
  return socket.on('error', () => {})
}

function secured(host: string, secureContext: SecureContext | undefined, options: object): Socket {
  // A certificate may be for a name or an IP address, but TLS' server name field (SNI) takes only names.
  const name = isIP(host) === 0 ? { servername: host } : {}
  return connectTls({ ...options, host, ...name, secureContext, ALPNProtocols: ['http/1.1'] })
}

const loginTo = ({ login }: Proxy): OutgoingHttpHeaders =>
  login ? { 'proxy-authorization': `Basic ${login.toString('base64')}` } : {}

async function viaConnect(
  proxy: Proxy,
  { host, port }: Target,
  context: SecureContext | undefined,
  { signal }: HttpRequest,
): Promise<Socket> {
  const target = `${isIP(host) === 6 ? `[${host}]` : host}:${port}`
  const outgoing = request({
    method: 'CONNECT',
    path: target,
    headers: { host: target, ...loginTo(proxy) },
    createConnection: () => opened(proxy, proxy.kind === 'https' ? context : undefined),
    signal,
  })
  const connected = once(outgoing, 'connect') as Promise<[IncomingMessage, Socket, Buffer]>
  outgoing.on('error', () => {}).end()
  const [{ statusCode = 0, statusMessage = '' }, socket, first] = await connected
  if (statusCode < 200 || statusCode > 299) {
    socket.destroy()
    throw new Error(
      `the proxy ${proxy.host}:${proxy.port} returned HTTP ${statusCode} ${statusMessage}`.trim(),
    )
  }
  if (first.length > 0) socket.unshift(first)
  return socket
}

async function viaSocks(proxy: Proxy, target: Target, { signal }: HttpRequest): Promise<Socket> {
  const { throughSocks } = await import('./socks.ts')
  return throughSocks(opened(proxy, undefined), proxy, target, signal)
}
