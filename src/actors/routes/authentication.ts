// Authenticates HTTP requests before any handler runs. Each route belongs to a realm, and the flags of the process say which realms are
// closed (need credentials).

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

  /** The request as its handler gets it, with its principal; or the refusal. `acts`: whether the request may change something. */
  check(
    request: HttpRequest,
    realm: Realm,
    acts: boolean,
  ): { readonly request: HttpRequest } | { readonly refusal: HttpResponse } {
    const trust = this.#trust
    if (!trust || request.principal !== undefined || !isClosed(trust, realm, acts)) {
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
 * Whether a request needs credentials. A cluster with a secret asks for them on every request that changes something, and on the scheduler
 * API: otherwise strangers could do over HTTP what the secret keeps them from doing over WebSocket. Requests that only show something need
 * them only if a flag says so.
 */
function isClosed({ closed, isOperator }: HttpTrust, realm: Realm, acts: boolean): boolean {
  if (realm === 'open') return false
  return closed.has(realm) || (isOperator !== undefined && realm !== 'readonly' && acts)
}

function refusalText(authorization: string, hasCredentials: boolean): string {
  const what =
    authorization === '' ? 'This needs credentials' : 'These credentials are not accepted here'
  const which = hasCredentials
    ? 'a principal and its secret (curl --user PRINCIPAL:SECRET)'
    : "a token of the cluster's secret, as the command mesos sends with --cluster_secret"
  return `${what}: ${which}.\n`
}
