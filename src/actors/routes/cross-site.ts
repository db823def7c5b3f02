// Protects against cross-site request forgery: refuses changes that pages of other sites request through an operator's browser. That
// browser can reach the port, and adds the credentials that it remembers.

import { type HttpRequest, type HttpResponse, text } from '../http.ts'
import { type IsOwnHost, nameIn } from './host-names.ts'

const REFUSED = text(
  403,
  'A page of another origin may not change state here. A proxy that rewrites the Host header must send X-Forwarded-Host.\n',
)

/**
 * Returns a 403 response for a request from a page of another origin, or from a page under an
 * unknown host name; undefined for this server's pages and for non-browser clients, which send
 * neither header. Browsers omit `Sec-Fetch-Site` unless the address is https or local; `Origin`
 * decides then.
 */
export function rejectCrossSite(
  { headers }: Pick<HttpRequest, 'headers'>,
  isOwnHost: IsOwnHost,
): HttpResponse | undefined {
  const { origin, host = '', 'sec-fetch-site': site } = headers
  if (site === undefined && origin === undefined) return undefined
  if (site === undefined ? !isSameOrigin(origin!, headers) : !OWN_SITES.has(site)) return REFUSED
  // Behind an https proxy, the browser has checked the certificate for the page's host name, which rules out DNS rebinding.
  const isProved = site !== undefined && origin?.startsWith('https://') === true
  return isProved || isOwnHost(host) ? undefined : unknownName(nameIn(host))
}

/** `none`: somebody typed the address. */
const OWN_SITES: ReadonlySet<string> = new Set(['same-origin', 'none'])

function isSameOrigin(origin: string, headers: HttpRequest['headers']): boolean {
  // A page of another origin cannot send `X-Requested-With`, or `X-Forwarded-Host`: the browser sends a CORS preflight first, which this
  // server does not grant.
  if (headers['x-requested-with'] !== undefined) return true
  const from = hostOf(origin)
  const names = [headers['host'], ...(headers['x-forwarded-host']?.split(',') ?? [])]
  return names.some(name => name !== undefined && hostOf(name) === from)
}

const unknownName = (name: string): HttpResponse =>
  text(
    403,
    `Browser requests may not change state under the unknown host name '${name}'. If the name is correct, start the server with --allowed_hosts=${name}, or open the page by its IP address.\n`,
  )

/** Host name and port, without the default ports 80 and 443, which browsers leave out. */
const hostOf = (text: string): string =>
  text
    .trim()
    .toLowerCase()
    .replace(/^\w+:\/\//, '')
    .replace(/:(?:80|443)$/, '')
