// Helpers for adding routes.

import {
  type HttpHandler,
  type HttpResponse,
  methodNotAllowed,
  type Realm,
  text,
} from '../../actors/http.ts'
import type { OperatorResult } from '../operator/result.ts'
import type { Cause } from '../registry/operations.ts'

/** The cause recorded in the registry for changes requested over HTTP. */
export const BY_OPERATOR: Cause = { why: 'asked for by an operator' }

const METHODS = ['GET', 'HEAD', 'POST', 'PUT', 'DELETE', 'PATCH', 'OPTIONS'] as const
type Handlers = Readonly<Partial<Record<(typeof METHODS)[number], HttpHandler>>>

/** Adds a route that only the leading master serves. Without a realm, `realmOf` decides. */
export type AddRoute = (path: string, help: string, handlers: Handlers, realm?: Realm) => void

/** For read-only routes: as in Mesos, all HTTP methods get the same response. */
export const reads = (handler: HttpHandler): Handlers =>
  Object.fromEntries(METHODS.map(method => [method, handler]))

/** A route is read-only if all its methods use the GET handler. */
export function realmOf(handlers: Handlers): Realm {
  return Object.values(handlers).every(handler => handler === handlers.GET)
    ? 'readonly'
    : 'readwrite'
}

/** Passes each request to the handler of its method, and refuses other methods. */
export function byMethod(handlers: Handlers): HttpHandler {
  return request => {
    const { method } = request
    if (Object.hasOwn(handlers, method)) return handlers[method as 'GET']!(request)
    return methodNotAllowed(Object.keys(handlers), method)
  }
}

export function responseTo({ status, message }: OperatorResult): HttpResponse {
  return message === undefined ? { status } : text(status, message)
}
