// Polls the master for the overview, and tracks how fresh the page's data is.

import type { Overview } from '../../messages/list.ts'
import { skewOf } from './skew.ts'
import { backoffMs, REDIRECTED, type Timer, type World } from './world.ts'

export type Connection =
  /** Waits for the first answer. */
  | { readonly kind: 'connecting' }
  | { readonly kind: 'live' }
  /** Stopped by the reader, or because the page is hidden. */
  | { readonly kind: 'paused' }
  /** The master did not answer. */
  | { readonly kind: 'lost'; readonly retryAtMs: number }
  /** This master does not lead. `leader` is the one that does, if there is one. */
  | { readonly kind: 'standby'; readonly retryAtMs: number; readonly leader: Leader | undefined }
  /** The master answers without an overview, for example while it recovers; `text` is its answer. */
  | {
      readonly kind: 'refused'
      readonly retryAtMs: number
      readonly status: number
      readonly text: string
    }

/** Where the leading master is. */
export interface Leader {
  readonly hostname: string
  readonly port: number
}

/** The page's knowledge of the whole cluster. `overview` is the last one received, however old. */
export interface Feed {
  readonly connection: Connection
  readonly overview: Overview | undefined
  /** When the master last confirmed `overview`, by this machine's clock. */
  readonly confirmedAtMs: number | undefined
  /**
   * The master's clock minus this machine's; 0 while they agree to within the Date header's precision.
   */
  readonly skewMs: number
}

const intervalMs = 1000
/** The pause is at least this many times as long as the request. Slow answers cost the master much, so they get at most a fifth of the time. */
const restPerWork = 4
const refusedRetryMs = 2000

export class Poller {
  readonly #world: World
  readonly #onFeed: (feed: Feed) => void
  #feed: Feed = {
    connection: { kind: 'connecting' },
    overview: undefined,
    confirmedAtMs: undefined,
    skewMs: 0,
  }
  #etag: string | undefined
  #failures = 0
  #timer: Timer | undefined
  /** Number of the newest request. Answers to older requests are ignored. */
  #ask = 0
  /** The path to poll, relative to the page. */
  #path: string
  #asking = false
  /** Another path has to be requested as soon as the current request ends. */
  #hurry = false

  constructor(world: World, onFeed: (feed: Feed) => void, path = 'list/overview') {
    this.#world = world
    this.#onFeed = onFeed
    this.#path = path
  }

  /**
   * Polls another position of the log from now on. A request in flight finishes first, and then only the latest path is requested: a slider
   * moves faster than answers come.
   */
  follow(path: string): void {
    if (path === this.#path) return
    this.#path = path
    this.#etag = undefined
    if (this.#asking) this.#hurry = true
    else this.start()
  }

  get feed(): Feed {
    return this.#feed
  }

  /** Polls at once, and keeps polling. Also ends a pause or a long back-off. */
  start(): void {
    this.#timer?.cancel()
    void this.#poll(++this.#ask)
  }

  /** Stops polling. With `paused` the page says so; with `silent`, for a hidden page, it does not. */
  stop(said: 'paused' | 'silent'): void {
    this.#timer?.cancel()
    this.#ask++
    this.#asking = false
    if (said === 'paused') this.#become({ connection: { kind: 'paused' } })
  }

  async #poll(ask: number): Promise<void> {
    const startMs = this.#world.now()
    this.#asking = true
    const outcome = await this.#request(this.#path)
    if (ask !== this.#ask) return
    this.#asking = false
    if (this.#hurry) {
      this.#hurry = false
      this.start()
      // This answer is for an earlier position. It is still shown, since it is closer to the wanted position than the state on the page.
    }
    const endMs = this.#world.now()
    // After a gap another master may answer, and use the same ETag for another state.
    this.#etag = outcome.kind === 'live' ? outcome.etag : undefined
    if (outcome.kind === 'lost') {
      const waitMs = backoffMs(++this.#failures)
      this.#become({ connection: { kind: 'lost', retryAtMs: endMs + waitMs } })
      this.#again(ask, waitMs)
      return
    }
    this.#failures = 0
    if (outcome.kind === 'refused' || outcome.kind === 'standby') {
      const retryAtMs = endMs + refusedRetryMs
      this.#become({ connection: { ...outcome, retryAtMs } })
      this.#again(ask, refusedRetryMs)
      return
    }
    this.#become({
      connection: { kind: 'live' },
      overview: outcome.overview ?? this.#feed.overview,
      confirmedAtMs: endMs,
      skewMs: skewOf(outcome.serverTimeMs, endMs, this.#feed.skewMs),
    })
    this.#again(ask, Math.max(intervalMs, restPerWork * (endMs - startMs)))
  }

  async #request(path: string): Promise<Outcome> {
    try {
      const headers = this.#etag === undefined ? {} : { 'If-None-Match': this.#etag }
      const reply = await this.#world.get(path, headers)
      const { etag, serverTimeMs } = reply
      if (reply.status === 304) return { kind: 'live', etag: etag ?? this.#etag, serverTimeMs }
      if (reply.status === REDIRECTED || reply.status === 503) {
        const standby = await this.#standby()
        if (standby) return standby
      }
      if (reply.status !== 200) {
        return { kind: 'refused', status: reply.status, text: (await reply.text()).trim() }
      }
      const overview = (await reply.json()) as Overview
      return { kind: 'live', overview, etag, serverTimeMs }
    } catch {
      return { kind: 'lost' }
    }
  }

  /** A `standby` outcome if another master leads, or none does. Undefined if this master leads or is about to, or if `/leader` fails. */
  async #standby(): Promise<Outcome | undefined> {
    const reply = await this.#world.get('leader')
    if (reply.status !== 200) return undefined
    const { id, leading, leader } = (await reply.json()) as LeaderAnswer
    if (leading || (leader && leader.id === id)) return undefined
    return { kind: 'standby', leader }
  }

  #again(ask: number, waitMs: number): void {
    this.#timer = this.#world.delay(waitMs, () => {
      if (ask === this.#ask) this.start()
    })
  }

  #become(change: Partial<Feed>): void {
    this.#feed = { ...this.#feed, ...change }
    this.#onFeed(this.#feed)
  }
}

type Outcome =
  | {
      readonly kind: 'live'
      /** Absent when nothing changed. */
      readonly overview?: Overview
      readonly etag: string | undefined
      readonly serverTimeMs: number | undefined
    }
  | { readonly kind: 'lost' }
  | { readonly kind: 'refused'; readonly status: number; readonly text: string }
  | { readonly kind: 'standby'; readonly leader: Leader | undefined }

/** The answer to `GET /leader`. */
interface LeaderAnswer {
  /** Id of the master that answers. */
  readonly id: string
  readonly leading: boolean
  readonly leader?: Leader & { readonly id: string }
}
