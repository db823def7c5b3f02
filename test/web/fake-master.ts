// A small HTTP server that answers a browser as the master does: the page, lists with an ETag, and
// /files.

import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { WhyReason } from '../../src/messages/why.ts'
import type { BuiltPage } from './built-page.ts'
import type { ClusterState } from './fixtures.ts'
import { listAnswer } from './lists.ts'

export interface FakeMaster {
  readonly url: string
  /** The state that the lists show. A new object counts as a new state. */
  state: ClusterState
  /** When set, lists answer 503 with this text instead. */
  recovering: string | undefined
  /** When set, this master does not lead, and redirects to the leader, if there is one. */
  standby: { readonly leader?: { readonly hostname: string; readonly port: number } } | undefined
  /** The files in sandboxes, by virtual path. */
  readonly files: Map<string, string>
  /** The reasons in the answer of /why, whatever it is asked about. */
  why: readonly WhyReason[]
  /** Answers to other paths, such as `/roles`. */
  readonly others: Map<string, object>
  /** How often lists were answered with each HTTP status. */
  readonly answers: Map<number, number>
  stop(): Promise<void>
}

export async function fakeMaster(
  page: BuiltPage,
  state: ClusterState,
  port = 0,
): Promise<FakeMaster> {
  const server = createServer((request, response) => answer(request, response))
  await new Promise<void>(done => server.listen(port, '127.0.0.1', done))
  const master: FakeMaster = {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    state,
    recovering: undefined,
    standby: undefined,
    files: new Map(),
    why: [],
    others: new Map(),
    answers: new Map(),
    stop() {
      server.closeAllConnections()
      return new Promise(done => server.close(() => done()))
    },
  }
  const tags = new WeakMap<ClusterState, string>()
  let version = 0

  function answer(request: IncomingMessage, response: ServerResponse): void {
    const url = new URL(request.url ?? '/', 'http://master')
    const built = page.get(url.pathname)
    if (built) {
      response.writeHead(200, { 'Content-Type': built.type }).end(built.body)
    } else if (url.pathname.startsWith('/list/')) {
      answerList(request, response)
      master.answers.set(response.statusCode, (master.answers.get(response.statusCode) ?? 0) + 1)
    } else if (url.pathname === '/leader') {
      sendJson(response, leaderAnswer())
    } else if (url.pathname === '/files/read') {
      answerRead(url.searchParams, response)
    } else if (url.pathname === '/files/browse') {
      answerBrowse(url.searchParams, response)
    } else if (url.pathname === '/why') {
      sendJson(response, { about: '', agents: 1, offered: [], reasons: master.why })
    } else if (url.pathname === '/task') {
      answerTask(url.searchParams, response)
    } else {
      const other = master.others.get(url.pathname)
      if (other) sendJson(response, other)
      else response.writeHead(404).end()
    }
  }

  function answerList(request: IncomingMessage, response: ServerResponse): void {
    if (master.recovering !== undefined) {
      response.writeHead(503, { 'Content-Type': 'text/plain' }).end(master.recovering)
      return
    }
    if (master.standby) {
      const { leader } = master.standby
      if (!leader) response.writeHead(503).end('No leader elected\n')
      else {
        const location = `//${leader.hostname}:${leader.port}${request.url}`
        response.writeHead(307, { Location: location }).end()
      }
      return
    }
    const tag = tags.get(master.state) ?? `"${++version}"`
    tags.set(master.state, tag)
    if (request.headers['if-none-match'] === tag) {
      response.writeHead(304, { ETag: tag }).end()
    } else {
      sendJson(response, listAnswer(master.state, request.url!)!, { ETag: tag })
    }
  }

  function leaderAnswer(): object {
    const { standby, recovering } = master
    const { host, port } = new URL(master.url)
    const self = { id: 'this', pid: `master@${host}`, hostname: '127.0.0.1', port: Number(port) }
    const leader = standby ? standby.leader && { id: 'other', ...standby.leader } : self
    return { id: 'this', leading: !standby && recovering === undefined, ...(leader && { leader }) }
  }

  function answerRead(query: URLSearchParams, response: ServerResponse): void {
    const text = master.files.get(query.get('path') ?? '')
    if (text === undefined) {
      response.writeHead(404, { 'Content-Type': 'text/plain' }).end('No such file.\n')
      return
    }
    const bytes = Buffer.from(text)
    const offset = Number(query.get('offset') ?? -1)
    if (offset < 0) {
      sendJson(response, { offset: bytes.length, data: '' })
      return
    }
    const length = Number(query.get('length') ?? bytes.length)
    sendJson(response, { offset, data: bytes.subarray(offset, offset + length).toString() })
  }

  function answerTask(query: URLSearchParams, response: ServerResponse): void {
    const framework = master.state.frameworks.find(({ id }) => id === query.get('framework'))
    const { name = '', tasks = [], completed_tasks: ended = [] } = framework ?? {}
    const found = [...tasks, ...ended].find(({ id }) => id === query.get('task'))
    if (found) sendJson(response, { task: found, framework: name, deadlines: [] })
    else response.writeHead(404).end('No such task.\n')
  }

  function answerBrowse(query: URLSearchParams, response: ServerResponse): void {
    const folder = `${query.get('path')}/`
    const inside = [...master.files].filter(([path]) => path.startsWith(folder))
    sendJson(
      response,
      inside.map(([path, text]) => ({
        path,
        size: Buffer.byteLength(text),
        mtime: 1_795_337_471,
        mode: '-rw-r--r--',
      })),
    )
  }

  return master
}

function sendJson(response: ServerResponse, value: unknown, headers = {}): void {
  response
    .writeHead(200, { 'Content-Type': 'application/json', ...headers })
    .end(JSON.stringify(value))
}
