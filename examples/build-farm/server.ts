// The farm's HTTP API: builds for users, and long polls for workers.

import { existsSync, readFileSync } from 'node:fs'
import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http'
import type { Build, Builds } from './builds.ts'
import type { Farm } from './farm.ts'
import type { Kinds } from './kinds.ts'
import { overview } from './overview.ts'

export interface Served {
  readonly builds: Builds
  readonly kinds: Kinds
  readonly farm: Farm
}

const MAX_BODY_BYTES = 2_000_000
/**
 * Timeout of a worker's long poll. The worker then polls again, and so notices if the farm is down.
 */
const POLL_TIMEOUT_MS = 30_000

type Answer = readonly [status: number, body?: string | object | Buffer]

export function requestHandler(served: Served): RequestListener {
  return (request, response) => {
    answer(served, request, response).then(
      it => it && send(response, it),
      (error: unknown) => send(response, [500, String(error)]),
    )
  }
}

/** Resolves to undefined if the response is sent later. */
async function answer(
  served: Served,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<Answer | undefined> {
  // Against cross-site request forgery: any web page could post a form here and run commands.
  // Browsers send `Origin`; curl and workers do not.
  if (request.headers.origin !== undefined) return [403, 'Requests from web pages are not allowed.']
  const { pathname, searchParams } = new URL(request.url ?? '/', 'http://farm')
  const id = pathname.split('/')[2] ?? ''
  const body = await read(request)
  if (!body) return [413, `A request may have at most ${MAX_BODY_BYTES} bytes.`]
  const { farm, builds } = served

  switch (`${request.method} ${pathname.replace(/^(\/\w+\/)[^/]+/, '$1ID')}`) {
    case 'GET /':
      return [200, overview(builds.all, farm.workers, Date.now())]
    case 'GET /builds':
      return [200, builds.all]
    case 'POST /builds':
      return post(served, searchParams.get('label') ?? 'default', body.toString())
    case 'GET /builds/ID':
      return withBuild(builds, id, build => [200, build])
    case 'GET /builds/ID/output':
      return withBuild(builds, id, build => {
        const file = builds.outputOf(build)
        return existsSync(file) ? [200, readFileSync(file)] : [404, `This build is ${build.state}.`]
      })
    case 'DELETE /builds/ID':
      return withBuild(builds, id, build => [200, farm.cancel(build)])
    case 'POST /workers/ID/build':
      longPoll(farm, id, response)
      return undefined
    case 'POST /workers/ID/end':
      farm.end(id, Number(searchParams.get('exit_status')), body)
      return [204]
    default:
      return [404, `There is no ${request.method} ${pathname}. Try /builds.`]
  }
}

function post({ farm, kinds }: Served, label: string, command: string): Answer {
  if (!kinds.has(label))
    return [400, `No worker has the label '${label}'. There are: ${[...kinds.keys()].join(', ')}.`]
  if (command.trim() === '') return [400, 'The body has to be a shell command.']
  return [201, farm.post(label, command)]
}

function withBuild(builds: Builds, id: string, use: (build: Build) => Answer): Answer {
  const build = builds.get(Number(id))
  return build ? use(build) : [404, `There is no build ${id}.`]
}

/** Responds when there is a build for this worker. */
function longPoll(farm: Farm, worker: string, response: ServerResponse): void {
  const cancel = farm.ask(worker, build => send(response, build ? [200, build.command] : [410]))
  const limit = setTimeout(() => {
    cancel()
    send(response, [204])
  }, POLL_TIMEOUT_MS)
  response.once('close', () => {
    clearTimeout(limit)
    cancel()
  })
}

function send(response: ServerResponse, [status, body]: Answer): void {
  if (response.writableEnded) return
  if (body === undefined) {
    response.writeHead(status).end()
    return
  }
  const isText = typeof body === 'string'
  const isBytes = Buffer.isBuffer(body)
  response.writeHead(status, {
    'Content-Type': isText || isBytes ? 'text/plain; charset=utf-8' : 'application/json',
    'X-Content-Type-Options': 'nosniff',
  })
  response.end(isBytes ? body : isText ? `${body}\n` : `${JSON.stringify(body)}\n`)
}

/** Undefined: the body is too long. */
async function read(request: IncomingMessage): Promise<Buffer | undefined> {
  const chunks: Buffer[] = []
  let bytes = 0
  for await (const chunk of request) {
    bytes += (chunk as Buffer).length
    if (bytes <= MAX_BODY_BYTES) chunks.push(chunk as Buffer)
  }
  return bytes > MAX_BODY_BYTES ? undefined : Buffer.concat(chunks)
}
