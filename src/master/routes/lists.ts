// `GET /list/…`: pages of lists for the dashboard and for commands, and one small overview. Many browsers ask each second, so the master
// tracks its changes while there are requests, and equal requests share one answer.

import { type HttpRequest, type HttpResponse, jsonText, text } from '../../actors/http.ts'
import type { Steps } from '../../base/steps.ts'
import type { Overview } from '../../messages/list.ts'
import { KINDS, type ListKind } from '../../lists/kinds.ts'
import type { AnyRow, LiveList } from '../../lists/live-list.ts'
import { queryOf } from '../../lists/query.ts'
import type { MasterContext } from '../books/context.ts'
import { LiveLists } from '../views/live-lists.ts'
import { overviewOf } from '../views/overview.ts'
import type { Times } from '../views/state.ts'
import { type AddRoute, reads } from './adding.ts'
import { Portions } from './portions.ts'

/** All rows are forgotten after this time without a request. */
const IDLE_MS = 60_000
/** How long sort orders and search results are cached after their last request. */
const SELECTION_IDLE_MS = 15_000
/** Maximum number of cached answers. They show whether the next answer is the same. */
const MAX_KEPT = 200

export interface OverviewFacts {
  times(): Times
  refused(): Overview['refused']
}

export function listRoutes(m: MasterContext, add: AddRoute, facts: OverviewFacts): void {
  const answers = new ListAnswers(m)
  add(
    '/list/overview',
    'Return cluster totals and the problems that need attention.',
    reads(request =>
      answers.answer('overview', request, lists =>
        overviewOf(m, lists, facts.times(), facts.refused()),
      ),
    ),
  )
  const list = <Row extends AnyRow>(
    name: string,
    help: string,
    kind: ListKind<Row>,
    listOf: (lists: LiveLists) => LiveList<Row>,
  ): void => {
    const get = reads(request => answers.page(name, kind, listOf, request))
    const filters = Object.keys(kind.filters).map(filter => `${filter}=&`)
    const query = `?search=&${filters.join('')}sort=&offset=&limit=`
    add(`/list/${name}`, `Return a page of the ${help}: ${query}`, get)
  }
  const { tasks, agents, frameworks, offers } = KINDS
  list('tasks', 'tasks, including unreachable and completed ones', tasks, lists => lists.tasks)
  list('agents', 'agents, including unreachable and gone ones', agents, lists => lists.agents)
  list('frameworks', 'frameworks, including completed ones', frameworks, lists => lists.frameworks)
  list('offers', 'offers', offers, lists => lists.offers)
}

interface KeptAnswer {
  /** Version of the list; absent if the answer depends on the time, too. */
  readonly version: number | undefined
  readonly body: string
  readonly etag: string
}

class ListAnswers {
  readonly #m: MasterContext
  readonly #portions: Portions
  #lists: LiveLists | undefined
  /** Cached answers by path and query; the latest last. */
  readonly #kept = new Map<string, KeptAnswer>()
  #bodies = 0
  #askedAtMs = 0
  #isWatched = false

  constructor(m: MasterContext) {
    this.#m = m
    this.#portions = new Portions(m)
  }

  async page<Row extends AnyRow>(
    name: string,
    kind: ListKind<Row>,
    listOf: (lists: LiveLists) => LiveList<Row>,
    request: HttpRequest,
  ): Promise<HttpResponse> {
    const query = queryOf(kind, request.query)
    if (typeof query === 'string') return text(400, `${query}\n`)
    return this.answer(
      `${name}?${request.query.toString()}`,
      request,
      lists => listOf(lists).page(query, this.#m.steadyMs()),
      lists => listOf(lists).version,
    )
  }

  /** `key`: equal for equal requests. */
  async answer(
    key: string,
    { headers }: HttpRequest,
    make: (lists: LiveLists) => Steps<object>,
    versionOf?: (lists: LiveLists) => number,
  ): Promise<HttpResponse> {
    this.#watch()
    const { body, etag } = await this.#portions.run(() => this.#steps(key, make, versionOf))
    if (headers['if-none-match'] === etag) return { status: 304, headers: { etag } }
    return jsonText(body, { etag, 'cache-control': 'no-cache' })
  }

  *#steps(
    key: string,
    make: (lists: LiveLists) => Steps<object>,
    versionOf?: (lists: LiveLists) => number,
  ): Steps<KeptAnswer> {
    const lists = yield* this.#current()
    const version = versionOf?.(lists)
    const known = this.#kept.get(key)
    if (known && version !== undefined && known.version === version) return known
    const body = JSON.stringify(yield* make(lists))
    const etag = known?.body === body ? known.etag : `"${this.#m.info.id}-${++this.#bodies}"`
    const kept = { version, body, etag }
    this.#kept.delete(key)
    this.#kept.set(key, kept)
    for (const oldest of this.#kept.keys()) {
      if (this.#kept.size <= MAX_KEPT) break
      this.#kept.delete(oldest)
    }
    return kept
  }

  *#current(): Steps<LiveLists> {
    const lists = this.#lists
    if (lists) {
      if (this.#portions.isBusy) return lists
      lists.forget(this.#m.steadyMs() - SELECTION_IDLE_MS)
      if (yield* lists.refresh()) return lists
    }
    this.#forget()
    this.#m.state.changes.begin()
    const anew = new LiveLists(this.#m)
    yield* anew.fill()
    this.#lists = anew
    return anew
  }

  #forget(): void {
    this.#m.state.changes.end()
    this.#lists = undefined
    this.#kept.clear()
  }

  #watch(): void {
    this.#askedAtMs = this.#m.steadyMs()
    if (this.#isWatched) return
    this.#isWatched = true
    this.#endLater(IDLE_MS)
  }

  #endLater(ms: number): void {
    this.#m.delay(ms, () => {
      const leftMs = this.#askedAtMs + IDLE_MS - this.#m.steadyMs()
      if (leftMs > 0) return this.#endLater(leftMs)
      this.#isWatched = false
      this.#forget()
    })
  }
}
