// Polls the master for the overview, and tracks how fresh the page's data is.

import type { Overview } from '../../messages/list.ts'
import { skewOf } from './skew.ts'
import { retryDelayMs, REDIRECTED, type Timer, type World } from './world.ts'

export type Connection =
  /** Waiting for the first response. */
  | { readonly kind: 'connecting' }
  | { readonly kind: 'live' }
  /** Paused by the user. */
  | { readonly kind: 'paused' }
  /** The master did not respond. */
  | { readonly kind: 'lost'; readonly retryAtMs: number }
  /** This master is not the leader. `leader` is undefined during an election. */
  | { readonly kind: 'standby'; readonly retryAtMs: number; readonly leader: Leader | undefined }
  /**
   * The master responded with an error, for example during recovery. `text` is the response body.
   */
  | {
      readonly kind: 'refused'
      readonly retryAtMs: number
      readonly status: number
      readonly text: string
    }

export interface Leader {
  readonly hostname: string
  readonly port: number
}

/** The poller's state. `overview` is the last one received, however old. */
export interface Feed {
  readonly connection: Connection
  readonly overview: Overview | undefined
  /** When the master last confirmed `overview`, by the browser's clock. */
  readonly confirmedAtMs: number | undefined
  /**
   * The master's clock minus the browser's; 0 while they agree within the Date header's precision.
   */
  readonly skewMs: number
}

const intervalMs = 1000
/**
 * Minimum ratio of idle time to request time: slow requests take at most a fifth of the master's
 * time.
 */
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
  /** Sequence number of the newest request. Responses to older requests are ignored. */
  #ask = 0
  /** The path to poll, relative to the page. */
  #path: string
  #asking = false
  /** The path changed during the current request, so the next request must follow immediately. */
  #hurry = false

  constructor(world: World, onFeed: (feed: Feed) => void, path = 'list/overview') {
    this.#world = world
    this.#onFeed = onFeed
    this.#path = path
  }

  /**
   * Switches to another log position. A request in flight finishes first, and then only the latest
   * path is requested, because the slider moves faster than responses arrive.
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

  /** Polls immediately, and keeps polling. Also ends a pause or a backoff. */
  start(): void {
    this.#timer?.cancel()
    void this.#poll(++this.#ask)
  }

  /**
   * Stops polling. `paused` is displayed as the connection status; `silent`, for a hidden page, is
   * not.
   */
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
      // This response is for an earlier position. It is still shown, since it is newer than the
      // displayed state.
    }
    const endMs = this.#world.now()
    // After a failure another master may respond, and use the same ETag for different content.
    this.#etag = outcome.kind === 'live' ? outcome.etag : undefined
    if (outcome.kind === 'lost') {
      const waitMs = retryDelayMs(++this.#failures)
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

/** The response of `GET /leader`. */
interface LeaderAnswer {
  /** ID of the responding master. */
  readonly id: string
  readonly leading: boolean
  readonly leader?: Leader & { readonly id: string }
}
