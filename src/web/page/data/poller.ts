// Polls the master for the overview, and tracks how fresh the page's data is.

import type { Overview } from '../../../messages/list.ts'
import { skewOf } from './clock-skew.ts'
import { retryDelayMs, REDIRECTED, type Timer, type BrowserEnv } from './browser-env.ts'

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
export interface PollState {
  readonly connection: Connection
  readonly overview: Overview | undefined
  /** When the master last confirmed `overview`, by the browser's clock. */
  readonly confirmedAtMs: number | undefined
  /**
   * The master's clock minus the browser's; 0 while they agree within the Date header's precision.
   */
  readonly skewMs: number
}

const POLL_MS = 1000
/**
 * Minimum ratio of idle time to request time: slow requests take at most a fifth of the master's
 * time.
 */
const MIN_IDLE_RATIO = 4
const REFUSED_RETRY_MS = 2000

export class Poller {
  readonly #env: BrowserEnv
  readonly #onState: (pollState: PollState) => void
  #state: PollState = {
    connection: { kind: 'connecting' },
    overview: undefined,
    confirmedAtMs: undefined,
    skewMs: 0,
  }
  #etag: string | undefined
  #failures = 0
  #timer: Timer | undefined
  /** Sequence number of the newest request. Responses to older requests are ignored. */
  #sequence = 0
  /** The path to poll, relative to the page. */
  #path: string
  #isRequesting = false
  /** The path changed during the current request, so the next request must follow immediately. */
  #pathChanged = false

  constructor(env: BrowserEnv, onState: (pollState: PollState) => void, path = 'list/overview') {
    this.#env = env
    this.#onState = onState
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
    if (this.#isRequesting) this.#pathChanged = true
    else this.start()
  }

  get pollState(): PollState {
    return this.#state
  }

  /** Polls immediately, and keeps polling. Also ends a pause or a backoff. */
  start(): void {
    this.#timer?.cancel()
    void this.#poll(++this.#sequence)
  }

  /**
   * Stops polling. `paused` is displayed as the connection status; `silent`, for a hidden page, is
   * not.
   */
  stop(reason: 'paused' | 'silent'): void {
    this.#timer?.cancel()
    this.#sequence++
    this.#isRequesting = false
    if (reason === 'paused') this.#update({ connection: { kind: 'paused' } })
  }

  async #poll(sequence: number): Promise<void> {
    const startMs = this.#env.now()
    this.#isRequesting = true
    const outcome = await this.#request(this.#path)
    if (sequence !== this.#sequence) return
    this.#isRequesting = false
    if (this.#pathChanged) {
      this.#pathChanged = false
      this.start()
      // This response is for an earlier position. It is still shown, since it is newer than the
      // displayed state.
    }
    const endMs = this.#env.now()
    // After a failure another master may respond, and use the same ETag for different content.
    this.#etag = outcome.kind === 'live' ? outcome.etag : undefined
    if (outcome.kind === 'lost') {
      const waitMs = retryDelayMs(++this.#failures)
      this.#update({ connection: { kind: 'lost', retryAtMs: endMs + waitMs } })
      this.#schedule(sequence, waitMs)
      return
    }
    this.#failures = 0
    if (outcome.kind === 'refused' || outcome.kind === 'standby') {
      const retryAtMs = endMs + REFUSED_RETRY_MS
      this.#update({ connection: { ...outcome, retryAtMs } })
      this.#schedule(sequence, REFUSED_RETRY_MS)
      return
    }
    this.#update({
      connection: { kind: 'live' },
      overview: outcome.overview ?? this.#state.overview,
      confirmedAtMs: endMs,
      skewMs: skewOf(outcome.serverTimeMs, endMs, this.#state.skewMs),
    })
    this.#schedule(sequence, Math.max(POLL_MS, MIN_IDLE_RATIO * (endMs - startMs)))
  }

  async #request(path: string): Promise<Outcome> {
    try {
      const headers = this.#etag === undefined ? {} : { 'If-None-Match': this.#etag }
      const reply = await this.#env.get(path, headers)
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
    const reply = await this.#env.get('leader')
    if (reply.status !== 200) return undefined
    const { id, leading, leader } = (await reply.json()) as LeaderResponse
    if (leading || (leader && leader.id === id)) return undefined
    return { kind: 'standby', leader }
  }

  #schedule(sequence: number, waitMs: number): void {
    this.#timer = this.#env.delay(waitMs, () => {
      if (sequence === this.#sequence) this.start()
    })
  }

  #update(change: Partial<PollState>): void {
    this.#state = { ...this.#state, ...change }
    this.#onState(this.#state)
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
interface LeaderResponse {
  /** ID of the responding master. */
  readonly id: string
  readonly leading: boolean
  readonly leader?: Leader & { readonly id: string }
}
