// The scheduler's HTTP routes and their authentication realms.

import type { HttpHandler, HttpRequest, HttpResponse, Realm } from '../../actors/http.ts'
import { textResponse } from './responses.ts'
import { handleRequest, leader } from './handlers.ts'
import type { ApiContext } from './context.ts'

const BASES = ['/v1/scheduler', '/scheduler'] as const
/** Paths under each base that need only read access. */
const READ_ONLY_PATHS =
  '/jobs /job/stat /job/history /job/next /stats /graph /leader /cluster'.split(' ')

/** The paths that a standby scheduler forwards to the leader. */
export const CHRONOS_PATHS: readonly string[] = [...BASES, '/leader', '/ping']

type AddRoute = (path: string, help: string, handler: HttpHandler, realm: Realm) => void

export function addRoutes(context: ApiContext, add: AddRoute): void {
  for (const base of BASES) {
    const handler = (request: HttpRequest): Promise<HttpResponse> => {
      const path = request.path.slice(request.path.indexOf(base) + base.length)
      return handleRequest(context, request, path)
    }
    add(base, 'Manage jobs through the Chronos API.', handler, 'readwrite')
    for (const path of READ_ONLY_PATHS) add(base + path, 'Show jobs.', handler, 'readonly')
  }
  add('/leader', 'Show the address of the leading scheduler.', () => leader(context), 'open')
  add('/ping', 'Check that the scheduler responds.', () => textResponse('pong'), 'open')
}
