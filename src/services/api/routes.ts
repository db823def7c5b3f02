// The routes of Marathon's API.

import {
  type HttpHandler,
  type HttpRequest,
  type HttpResponse,
  json,
  methodNotAllowed,
  type Realm,
  text,
} from '../../actors/http.ts'
import type { BodyStream } from '../../actors/http-stream.ts'
import type { ServiceContext } from '../state/context.ts'
import { answer, refusal } from './answers.ts'
import { apps } from './apps.ts'
import { deployments } from './deployments.ts'
import { events } from './events.ts'
import { groups } from './groups.ts'
import { logging } from './logging.ts'
import { queue } from './queue.ts'
import { tasks } from './tasks.ts'
import { volumes } from './volumes.ts'

type Serve = (
  service: ServiceContext,
  request: HttpRequest,
  rest: string,
) => HttpResponse | Promise<HttpResponse>

const ROUTES: readonly (readonly [path: string, help: string, serve: Serve, realm?: Realm])[] = [
  ['/v2/apps', 'Apps: definitions, versions, tasks.', apps, 'readwrite'],
  ['/v2/groups', 'Groups of apps.', groups, 'readwrite'],
  ['/v2/tasks', 'Tasks of all apps.', tasks, 'readwrite'],
  ['/v2/volumes', 'Persistent volumes, used or not.', volumes, 'readwrite'],
  ['/v2/deployments', 'Changes that are under way.', deployments, 'readwrite'],
  ['/v2/queue', 'Instances that wait for an offer, and why.', queue, 'readwrite'],
  ['/v2/info', 'This process, its leader and its flags.', info],
  ['/v2/leader', 'The leader. DELETE makes it give way to another process.', leader, 'readwrite'],
  ['/logging', 'The level of the log, and how to change it.', logging, 'readwrite'],
  ['/ping', 'Answers pong.', () => text(200, 'pong'), 'open'],
]

/** Paths that a standby passes on to the leader. */
export const PATHS: readonly string[] = ['/v2', '/ping']

export interface Router {
  route(path: string, help: string, handler: HttpHandler, realm?: Realm): void
  /** The body of an endless answer; `closed` is called when the client has gone. */
  open(closed: () => void): BodyStream
}

export function installRoutes(service: ServiceContext, router: Router): void {
  for (const [path, help, serve, realm] of ROUTES) {
    const handler: HttpHandler = async request => {
      const rest = request.path.slice(request.path.indexOf(path) + path.length)
      try {
        return await serve(service, request, rest)
      } catch (error) {
        return refusal(error)
      }
    }
    router.route(path, help, handler, realm)
  }
  const stream: HttpHandler = request => events(service, request, closed => router.open(closed))
  router.route('/v2/events', 'Events as they happen.', stream)
}

function info({ about, state }: ServiceContext, { method }: HttpRequest): HttpResponse {
  if (method !== 'GET') return methodNotAllowed(['GET'], method)
  const { name, version, leader, masterPage, flags } = about()
  const { frameworkId = null } = state
  return json({
    name,
    version,
    elected: true,
    leader,
    frameworkId,
    marathon_config: { ...flags, mesos_leader_ui_url: masterPage },
    zookeeper_config: Object.fromEntries(
      Object.entries(flags).filter(([flag]) => flag.startsWith('zk')),
    ),
    http_config: { http_port: Number(leader.slice(leader.lastIndexOf(':') + 1)) },
  })
}

function leader(service: ServiceContext, { method, query }: HttpRequest): HttpResponse {
  if (method === 'GET') return json({ leader: service.about().leader })
  if (method !== 'DELETE') return methodNotAllowed(['GET', 'DELETE'], method)
  const other = ['backup', 'restore'].find(name => query.has(name))
  if (other !== undefined)
    return answer(400, {
      message: `'${other}' is not possible here: the state is in a replicated log, which 'mesos log backup' copies.`,
    })
  service.resign()
  return json({ message: 'Leadership abdicated' })
}
