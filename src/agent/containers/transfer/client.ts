// An HTTP client that behaves like curl: it uses proxies and this host's certificates, follows redirects, and retries if a server is busy.

import { setTimeout as after } from 'node:timers/promises'
import type { IncomingHttpHeaders, IncomingMessage, OutgoingHttpHeaders } from 'node:http'
import type { SecureContext } from 'node:tls'
import { codeOf, UserError } from '../../../base/errors.ts'
import { Certificates } from './certificates.ts'
import { sendRequest } from './connect.ts'
import type { StallTimer } from './stall-timer.ts'
import { type Environment, type Proxy, proxyFor } from './proxies.ts'
import { authorizationIn } from './url-parts.ts'

/** The redirect limit of libcurl. */
const MAX_REDIRECTS = 30
/** Maximum number of retries of a request. The first retry comes after a second, and the delay doubles each time. */
const MAX_RETRIES = 3
const FIRST_RETRY_MS = 1_000
/** Transient HTTP statuses and connection errors: those after which `curl --retry` tries again. */
const RETRY_STATUSES: ReadonlySet<number> = new Set([408, 429, 500, 502, 503, 504])
const RETRY_ERRORS: ReadonlySet<string> = new Set(['ECONNRESET', 'EPIPE', 'ETIMEDOUT', 'EAI_AGAIN'])

export interface GetOptions {
  readonly stallTimer: StallTimer
  readonly headers?: OutgoingHttpHeaders
  /**
   * The `Authorization` header. It is sent only to the URL's own host, not to other hosts after a redirect. A user and password in the URL
   * take precedence.
   */
  readonly authorization?: string | undefined
  /**
   * The registry's host, with its port if it has one. Docker's certificates for it are trusted too.
   */
  readonly registry?: string
  /** Throws if a redirect may not be followed. */
  readonly check?: (url: URL) => void
}

export interface HttpResponse {
  readonly url: URL
  readonly status: number
  /** Status code and reason phrase, for messages. */
  readonly text: string
  readonly headers: IncomingHttpHeaders
  readonly body: IncomingMessage
}

export class WebClient {
  readonly #env: Environment
  readonly #certificates: Certificates

  constructor(env: Environment, certificates = new Certificates(env)) {
    this.#env = env
    this.#certificates = certificates
  }

  /** A copy of this client that bypasses proxies for `hosts`, a list in the form of `no_proxy`. */
  without(hosts: string): WebClient {
    const { no_proxy: lower, NO_PROXY: upper } = this.#env
    const all = [lower || upper, hosts].filter(Boolean).join(',')
    return new WebClient({ ...this.#env, no_proxy: all }, this.#certificates)
  }

  /** The proxy for a URL; undefined if the URL is requested directly. */
  proxyFor(url: URL): Proxy | undefined {
    return proxyFor(url, this.#env)
  }

  /** The certificates that are trusted, also those that Docker has for a registry. */
  trust(registry?: string): Promise<SecureContext> {
    return this.#certificates.for(registry)
  }

  /** Sends a GET request. Resolves with the final response after redirects and retries, whatever its status. Rejects if there is no response. */
  async get(url: URL, options: GetOptions): Promise<HttpResponse> {
    const { stallTimer } = options
    for (let retries = 0; ; retries++) {
      let response: HttpResponse | undefined
      let failure: unknown
      try {
        response = await this.#follow(url, options)
        if (!RETRY_STATUSES.has(response.status)) return response
      } catch (error) {
        if (!RETRY_ERRORS.has(codeOf(error) ?? '')) throw error
        failure = error
      }
      const retryAfterMs = response && retryAfter(response.headers['retry-after'])
      const pauseMs = retryAfterMs ?? FIRST_RETRY_MS * 2 ** retries
      if (retries === MAX_RETRIES || pauseMs >= stallTimer.leftMs) {
        if (response) return response
        throw failure
      }
      response?.body.destroy()
      await stallTimer.during(after(pauseMs, undefined, { signal: stallTimer.signal }))
    }
  }

  async #follow(first: URL, options: GetOptions): Promise<HttpResponse> {
    const authorization = authorizationIn(first) ?? options.authorization
    let url = first
    for (let i = 0; i <= MAX_REDIRECTS; i++) {
      // Credentials go only to the first origin. Other hosts get only the credentials in the redirect's own URL.
      const known = url.origin === first.origin ? authorization : undefined
      const response = await this.#request(url, options, authorizationIn(url) ?? known)
      const { location } = response.headers
      if (response.status < 300 || response.status > 399 || location === undefined) return response
      response.body.destroy()
      url = targetOf(location, url)
      options.check?.(url)
    }
    throw new UserError('unavailable', `'${first.host}' redirects more than ${MAX_REDIRECTS} times`)
  }

  async #request(
    url: URL,
    { stallTimer, headers, registry }: GetOptions,
    authorization: string | undefined,
  ): Promise<HttpResponse> {
    const body = await stallTimer.during(
      sendRequest({
        url,
        headers: {
          accept: '*/*',
          // Without compression on the way, the bytes arrive as the server stores them, and a checksum fits.
          'accept-encoding': 'identity',
          'user-agent': 'mesos-agent',
          ...headers,
          ...(authorization !== undefined && { authorization }),
        },
        proxy: this.proxyFor(url),
        trust: () => this.trust(registry),
        signal: stallTimer.signal,
      }),
    )
    const { statusCode: status = 0, statusMessage: reason = '', headers: heads } = body
    const later = heads['retry-after']
    const text =
      `${status} ${reason}`.trim() + (later === undefined ? '' : ` (Retry-After: ${later})`)
    return { url, status, text, headers: heads, body }
  }
}

/** The URL of a redirect. Some servers put non-ASCII bytes into `Location`; these arrive as one character each, and are percent-encoded here. */
function targetOf(location: string, from: URL): URL {
  const text = location.replaceAll(
    /[\x80-\xff]/g,
    char => `%${char.charCodeAt(0).toString(16).toUpperCase()}`,
  )
  const url = URL.canParse(text, from.href) ? new URL(text, from) : undefined
  if (url?.protocol === 'http:' || url?.protocol === 'https:') return url
  throw new UserError(
    'unavailable',
    `'${from.host}' redirects to something that is not an http or https URL`,
  )
}

/** The delay of a `Retry-After` header (seconds or a date) in milliseconds; undefined without a usable value. */
function retryAfter(header: string | undefined): number | undefined {
  if (header === undefined) return undefined
  const ms = /^\d+$/.test(header) ? Number(header) * 1_000 : Date.parse(header) - Date.now()
  return Number.isNaN(ms) ? undefined : Math.max(0, ms)
}
