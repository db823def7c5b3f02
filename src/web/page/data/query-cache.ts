// Polls the server and caches the responses by path. Components that show the same path share one
// request.

import { extractMessage } from './actions.ts'
import { skewOf } from './clock-skew.ts'
import { retryDelayMs, type Timer, type BrowserEnv } from './browser-env.ts'

/** The latest result of `GET path`. */
export interface QueryResult<T = unknown> {
  /** The last successful response, however old. Undefined before the first. */
  readonly value: T | undefined
  /** Set if the latest request failed. */
  readonly problem: QueryError | undefined
}

export interface QueryError {
  /** The HTTP status, or 0 if there was no response, which the banner already reports. */
  readonly status: number
  readonly text: string
}

type Listener = (result: QueryResult) => void

interface Entry {
  readonly listeners: Map<Listener, number>
  result: QueryResult
  etag: string | undefined
  failures: number
  timer: Timer | undefined
  /** Sequence number of the newest request. Responses to older requests are ignored. */
  sequence: number
}

export const EMPTY_RESULT: QueryResult = { value: undefined, problem: undefined }
/**
 * Results that are no longer displayed stay cached, so that the Back button shows data immediately.
 */
const MAX_ENTRIES = 30
/**
 * Minimum ratio of idle time to request time: slow requests take at most a fifth of the server's
 * time.
 */
const MIN_IDLE_RATIO = 4

export class QueryCache {
  readonly #env: BrowserEnv
  readonly #onSkew: (skewMs: number) => void
  #skewMs = 0
  /** By path. The most recently watched path comes last. */
  readonly #entries = new Map<string, Entry>()
  #isPaused = true

  /**
   * `onSkew` is called with the server's clock minus the browser's, whenever that difference
   * changes.
   */
  constructor(env: BrowserEnv, onSkew: (skewMs: number) => void = () => {}) {
    this.#env = env
    this.#onSkew = onSkew
  }

  get(path: string): QueryResult {
    return this.#entries.get(path)?.result ?? EMPTY_RESULT
  }

  /** Calls `listener` with each new result, until the returned function is called. */
  watch(path: string, everyMs: number, listener: Listener): () => void {
    const entry = this.#entries.get(path) ?? {
      listeners: new Map<Listener, number>(),
      result: EMPTY_RESULT,
      etag: undefined,
      failures: 0,
      timer: undefined,
      sequence: 0,
    }
    this.#entries.delete(path)
    this.#entries.set(path, entry)
    entry.listeners.set(listener, everyMs)
    this.#evict()
    if (entry.listeners.size === 1) this.#start(path, entry)
    return () => {
      entry.listeners.delete(listener)
      if (entry.listeners.size === 0) stop(entry)
    }
  }

  /** Immediately refetches all watched paths that begin with `start`. For use after a change. */
  refresh(start = ''): void {
    for (const [path, entry] of this.#entries) if (path.startsWith(start)) this.#start(path, entry)
  }

  /** Polling is paused while the page is hidden or paused, or the master is not responding. */
  setPaused(isPaused: boolean): void {
    if (this.#isPaused === isPaused) return
    this.#isPaused = isPaused
    for (const entry of this.#entries.values()) stop(entry)
    // After a pause another master may respond, and use the same ETag for different content.
    for (const entry of this.#entries.values()) entry.etag = undefined
    this.refresh()
  }

  #start(path: string, entry: Entry): void {
    stop(entry)
    if (!this.#isPaused && entry.listeners.size > 0) void this.#poll(path, entry, entry.sequence)
  }

  async #poll(path: string, entry: Entry, sequence: number): Promise<void> {
    const startMs = this.#env.now()
    const result = await this.#request(path, entry)
    if (sequence !== entry.sequence) return
    entry.failures = result.problem ? entry.failures + 1 : 0
    if (result !== entry.result) {
      entry.result = result
      for (const listener of entry.listeners.keys()) listener(result)
    }
    const tookMs = this.#env.now() - startMs
    const waitMs = result.problem
      ? retryDelayMs(entry.failures)
      : Math.max(Math.min(...entry.listeners.values()), MIN_IDLE_RATIO * tookMs)
    entry.timer = this.#env.delay(waitMs, () => this.#start(path, entry))
  }

  /** Returns the same object as before if nothing has changed, so that nothing is rendered again. */
  async #request(path: string, entry: Entry): Promise<QueryResult> {
    const { value } = entry.result
    const failed = (status: number, text: string): QueryResult => ({
      value,
      problem: { status, text },
    })
    const { peer = 'master' } = this.#env
    try {
      const headers = entry.etag === undefined ? {} : { 'If-None-Match': entry.etag }
      const reply = await this.#env.get(path, headers)
      this.#compareClocks(reply.serverTimeMs)
      if (reply.status === 304) {
        return entry.result.problem ? { value, problem: undefined } : entry.result
      }
      entry.etag = undefined
      if (reply.status !== 200) {
        const serverMessage = extractMessage(await reply.text())
        return failed(
          reply.status,
          serverMessage || `The ${peer} responded with HTTP ${reply.status}.`,
        )
      }
      const body = await reply.json()
      entry.etag = reply.etag
      return { value: body, problem: undefined }
    } catch {
      return failed(0, `The ${peer} is not responding.`)
    }
  }

  #compareClocks(serverTimeMs: number | undefined): void {
    const skewMs = skewOf(serverTimeMs, this.#env.now(), this.#skewMs)
    if (skewMs === this.#skewMs) return
    this.#skewMs = skewMs
    this.#onSkew(skewMs)
  }

  #evict(): void {
    let surplus = this.#entries.size - MAX_ENTRIES
    for (const [path, { listeners }] of this.#entries) {
      if (surplus <= 0) return
      if (listeners.size > 0) continue
      this.#entries.delete(path)
      surplus--
    }
  }
}

/** Stops polling a path. The response to a request in flight is ignored. */
function stop(entry: Entry): void {
  entry.timer?.cancel()
  entry.sequence++
}
