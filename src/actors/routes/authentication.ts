// Authenticates HTTP requests before any handler runs. Each route belongs to a realm, and flags say
// which realms require credentials.

import { type HttpRequest, type HttpResponse, type Realm, text } from '../http.ts'
import type { Credentials } from './credentials.ts'

/** Whether a token was made from the cluster's secret (`operatorToken`). */
export type IsOperator = (token: string) => boolean

export interface HttpTrust {
  /** The first part of the realms' names: `mesos-master`, `mesos-agent`. */
  readonly server: string
  /** The realms in which every request needs credentials. */
  readonly closed: ReadonlySet<Realm>
  readonly credentials?: Credentials | undefined
  /** Absent: the cluster has no secret. */
  readonly isOperator?: IsOperator | undefined
}

export class Authentication {
  #trust: HttpTrust | undefined

  install(trust: HttpTrust): void {
    this.#trust = trust
  }

  /**
   * Returns the request with its principal, or the 401 response. `mutates`: whether the request may
   * change state.
   */
  check(
    request: HttpRequest,
    realm: Realm,
    mutates: boolean,
  ): { readonly request: HttpRequest } | { readonly refusal: HttpResponse } {
    const trust = this.#trust
    if (!trust || request.principal !== undefined || !requiresCredentials(trust, realm, mutates)) {
      return { request }
    }
    const { credentials, isOperator } = trust
    const { authorization = '' } = request.headers
    const token = /^bearer +(\S+) *$/i.exec(authorization)?.[1]
    if (token !== undefined && isOperator?.(token)) {
      return { request: { ...request, isOperator: true } }
    }
    const principal = credentials?.principalOf(authorization)
    if (principal !== undefined) return { request: { ...request, principal } }
    // Browsers ask for a name and a password if the scheme is Basic, and clients of Mesos know no other.
    const scheme = credentials ? 'Basic' : 'Bearer'
    const { headers, ...refusal } = text(401, refusalText(authorization, credentials !== undefined))
    const challenge = `${scheme} realm="${trust.server}-${realm}"`
    return { refusal: { ...refusal, headers: { ...headers, 'www-authenticate': challenge } } }
  }
}

/**
 * With a cluster secret, all mutating requests and the scheduler API require credentials; otherwise
 * HTTP would bypass the secret. Read-only requests require them only if a flag says so.
 */
function requiresCredentials(
  { closed, isOperator }: HttpTrust,
  realm: Realm,
  mutates: boolean,
): boolean {
  if (realm === 'open') return false
  return closed.has(realm) || (isOperator !== undefined && realm !== 'readonly' && mutates)
}

function refusalText(authorization: string, hasCredentials: boolean): string {
  const problem = authorization === '' ? 'Authentication required' : 'Invalid credentials'
  const remedy = hasCredentials
    ? 'a principal and its secret (curl --user PRINCIPAL:SECRET)'
    : 'a token derived from the cluster secret (mesos --cluster_secret=…)'
  return `${problem}: send ${remedy}.\n`
}
