// Forwards HTTP requests from a standby to the leader, so that scripts and load balancers can use
// the address of any process.

import * as v from 'valibot'
import { Actor } from '../actors/actor.ts'
import {
  type HttpHandler,
  type HttpRequest,
  type HttpResponse,
  piecesOf,
  text,
} from '../actors/http.ts'
import { type Address, addressOf, pid } from '../actors/pid.ts'
import { AskError, call, protocol, serve } from '../actors/protocol.ts'
import { seconds } from '../base/duration.ts'
import type { Store } from './store.ts'

export const RELAY_ID = 'relay'

const noLeader = (): HttpResponse => text(503, 'No leader is elected. Retry in a few seconds.\n')

/** A leader that was paused must not respond from stale state before it notices its lost lease. */
export const whileLeader =
  ({ isLeader }: Store, handler: HttpHandler): HttpHandler =>
  (...request) =>
    isLeader?.() === false ? noLeader() : handler(...request)

const TIMEOUT_MS = seconds(30)

const Headers = v.record(v.string(), v.string())
const Bytes = v.instance(Uint8Array)

const Relay = protocol('failover.relay', {
  request: call(
    v.object({
      method: v.string(),
      path: v.string(),
      query: v.string(),
      headers: Headers,
      body: Bytes,
    }),
    v.object({ status: v.number(), headers: Headers, body: Bytes }),
  ),
})

export interface RelayOptions {
  /** Paths that the leader serves, without the paths below them. */
  readonly paths: readonly string[]
  readonly leader: () => Address | undefined
  /** Answers a request in this process. Credentials are checked there, so a standby needs no more rights than its client. */
  readonly answer: (request: HttpRequest) => Promise<HttpResponse>
  /** Whether browsers may reach this process under this host name. */
  readonly isOwnHost: (host: string) => boolean
  /** Name of a header with the leader's address. */
  readonly header: string
}

export class RelayActor extends Actor {
  readonly serves = [
    serve(Relay, {
      request: async ({ method, path, query, headers, body }) => {
        const request = { method, path, query: new URLSearchParams(query), headers, body }
        const answer = await this.resume(this.#o.answer(request))
        return {
          status: answer.status,
          headers: answer.headers ?? {},
          body: Buffer.concat(piecesOf(answer.body)),
        }
      },
    }),
  ]
  readonly #o: RelayOptions

  constructor(options: RelayOptions) {
    super()
    this.#o = options
  }

  protected override initialize(): void {
    for (const path of this.#o.paths)
      this.route(path, 'Forwarded to the leader.', request => this.#forward(request), 'open')
  }

  async #forward(request: HttpRequest): Promise<HttpResponse> {
    const leader = this.#o.leader()
    // If this process is the leader, it has just been elected and is still reading its records.
    if (leader === undefined || leader === addressOf(this.self)) return noLeader()
    const { method, path, query, body } = request
    const headers = this.#forwardedHeaders(request, leader)
    const own = withoutId(path, RELAY_ID)
    const search = query.toString()
    // An event stream does not fit into a message, so the client is redirected to the leader.
    if (headers['accept']?.includes('text/event-stream')) {
      const location = `http://${leader}${encodeURI(own)}${search && `?${search}`}`
      return { status: 302, headers: { location } }
    }
    try {
      const answer = await this.ref(Relay, pid(RELAY_ID, leader)).ask(
        'request',
        { method, path: own, query: search, headers, body: body as Uint8Array<ArrayBuffer> },
        { timeoutMs: TIMEOUT_MS },
      )
      return { ...answer, headers: { ...answer.headers, [this.#o.header]: leader } }
    } catch (error) {
      if (!(error instanceof AskError)) throw error
      const status = error.code === 'TIMEOUT' ? 504 : 502
      return text(status, `The leader, ${leader}, does not respond: ${error.message}\n`)
    }
  }

  /**
   * The headers to forward. The leader accepts only its own host names, so `host` names the leader, and `x-forwarded-host` keeps the host that the
   * client used.
   */
  #forwardedHeaders({ headers, clientIp }: HttpRequest, leader: Address): HttpRequest['headers'] {
    const { host = '', 'x-forwarded-for': clients, 'x-forwarded-host': hosts } = headers
    const and = (before: string | undefined, last: string): string =>
      before === undefined ? last : `${before}, ${last}`
    return {
      ...headers,
      ...(clientIp !== undefined && { 'x-forwarded-for': and(clients, clientIp) }),
      ...(this.#o.isOwnHost(host) && { host: leader, 'x-forwarded-host': and(hosts, host) }),
    }
  }
}

/** Removes the relay's id from the path. A request whose path names no actor reaches the relay with the relay's id in front. */
function withoutId(path: string, id: string): string {
  return path.startsWith(`/${id}/`) ? path.slice(id.length + 1) : path
}
