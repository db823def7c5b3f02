// The scheduler's HTTP routes and their authentication realms.

import type { HttpHandler, HttpRequest, HttpResponse, Realm } from '../../actors/http.ts'
import { textAnswer } from './answers.ts'
import { answer, leader } from './api.ts'
import type { ApiContext } from './board.ts'

const BASES = ['/v1/scheduler', '/scheduler'] as const
/** Paths under each base that need only read access. */
const SHOWING = '/jobs /job/stat /job/history /job/next /stats /graph /leader /cluster'.split(' ')

/** The paths that a standby scheduler forwards to the leader. */
export const CHRONOS_PATHS: readonly string[] = [...BASES, '/leader', '/ping']

type Add = (path: string, help: string, handler: HttpHandler, realm: Realm) => void

export function addRoutes(context: ApiContext, add: Add): void {
  for (const base of BASES) {
    const handler = (request: HttpRequest): Promise<HttpResponse> => {
      const path = request.path.slice(request.path.indexOf(base) + base.length)
      return answer(context, request, path)
    }
    add(base, 'Manage jobs through the Chronos API.', handler, 'readwrite')
    for (const path of SHOWING) add(base + path, 'Show jobs.', handler, 'readonly')
  }
  add('/leader', 'Show the address of the leading scheduler.', () => leader(context), 'open')
  add('/ping', 'Check that the scheduler responds.', () => textAnswer('pong'), 'open')
}
