// Polls the server and caches the responses by path. Components that show the same path share one
// request.

import { wordsIn } from './act.ts'
import { skewOf } from './skew.ts'
import { retryDelayMs, type Timer, type World } from './world.ts'

/** The latest result of `GET path`. */
export interface Answer<T = unknown> {
  /** The last successful response, however old. Undefined before the first. */
  readonly value: T | undefined
  /** Set if the latest request failed. */
  readonly problem: Problem | undefined
}

export interface Problem {
  /** The HTTP status, or 0 if there was no response, which the banner already reports. */
  readonly status: number
  readonly text: string
}

type Use = (answer: Answer) => void

interface Entry {
  readonly uses: Map<Use, number>
  answer: Answer
  etag: string | undefined
  failures: number
  timer: Timer | undefined
  /** Sequence number of the newest request. Responses to older requests are ignored. */
  ask: number
}

export const NOTHING: Answer = { value: undefined, problem: undefined }
/**
 * Results that are no longer displayed stay cached, so that the Back button shows data immediately.
 */
const MAX_KEPT = 30
/**
 * Minimum ratio of idle time to request time: slow requests take at most a fifth of the server's
 * time.
 */
const REST_PER_WORK = 4

export class Answers {
  readonly #world: World
  readonly #onSkew: (skewMs: number) => void
  #skewMs = 0
  /** By path. The most recently watched path comes last. */
  readonly #entries = new Map<string, Entry>()
  #isResting = true

  /**
   * `onSkew` is called with the server's clock minus the browser's, whenever that difference
   * changes.
   */
  constructor(world: World, onSkew: (skewMs: number) => void = () => {}) {
    this.#world = world
    this.#onSkew = onSkew
  }

  get(path: string): Answer {
    return this.#entries.get(path)?.answer ?? NOTHING
  }

  /** Calls `listener` with each new result, until the returned function is called. */
  watch(path: string, everyMs: number, use: Use): () => void {
    const entry = this.#entries.get(path) ?? {
      uses: new Map<Use, number>(),
      answer: NOTHING,
      etag: undefined,
      failures: 0,
      timer: undefined,
      ask: 0,
    }
    this.#entries.delete(path)
    this.#entries.set(path, entry)
    entry.uses.set(use, everyMs)
    this.#forget()
    if (entry.uses.size === 1) this.#start(path, entry)
    return () => {
      entry.uses.delete(use)
      if (entry.uses.size === 0) stop(entry)
    }
  }

  /** Immediately refetches all watched paths that begin with `start`. For use after a change. */
  renew(start = ''): void {
    for (const [path, entry] of this.#entries) if (path.startsWith(start)) this.#start(path, entry)
  }

  /** Polling is paused while the page is hidden or paused, or the master is not responding. */
  rest(isResting: boolean): void {
    if (this.#isResting === isResting) return
    this.#isResting = isResting
    for (const entry of this.#entries.values()) stop(entry)
    // After a pause another master may respond, and use the same ETag for different content.
    for (const entry of this.#entries.values()) entry.etag = undefined
    this.renew()
  }

  #start(path: string, entry: Entry): void {
    stop(entry)
    if (!this.#isResting && entry.uses.size > 0) void this.#ask(path, entry, entry.ask)
  }

  async #ask(path: string, entry: Entry, ask: number): Promise<void> {
    const startMs = this.#world.now()
    const answer = await this.#request(path, entry)
    if (ask !== entry.ask) return
    entry.failures = answer.problem ? entry.failures + 1 : 0
    if (answer !== entry.answer) {
      entry.answer = answer
      for (const use of entry.uses.keys()) use(answer)
    }
    const tookMs = this.#world.now() - startMs
    const waitMs = answer.problem
      ? retryDelayMs(entry.failures)
      : Math.max(Math.min(...entry.uses.values()), REST_PER_WORK * tookMs)
    entry.timer = this.#world.delay(waitMs, () => this.#start(path, entry))
  }

  /** Returns the same object as before if nothing has changed, so that nothing is rendered again. */
  async #request(path: string, entry: Entry): Promise<Answer> {
    const { value } = entry.answer
    const failed = (status: number, text: string): Answer => ({ value, problem: { status, text } })
    const { peer = 'master' } = this.#world
    try {
      const headers = entry.etag === undefined ? {} : { 'If-None-Match': entry.etag }
      const reply = await this.#world.get(path, headers)
      this.#compareClocks(reply.serverTimeMs)
      if (reply.status === 304) {
        return entry.answer.problem ? { value, problem: undefined } : entry.answer
      }
      entry.etag = undefined
      if (reply.status !== 200) {
        const said = wordsIn(await reply.text())
        return failed(reply.status, said || `The ${peer} responded with HTTP ${reply.status}.`)
      }
      const found = await reply.json()
      entry.etag = reply.etag
      return { value: found, problem: undefined }
    } catch {
      return failed(0, `The ${peer} is not responding.`)
    }
  }

  #compareClocks(serverTimeMs: number | undefined): void {
    const skewMs = skewOf(serverTimeMs, this.#world.now(), this.#skewMs)
    if (skewMs === this.#skewMs) return
    this.#skewMs = skewMs
    this.#onSkew(skewMs)
  }

  #forget(): void {
    let surplus = this.#entries.size - MAX_KEPT
    for (const [path, { uses }] of this.#entries) {
      if (surplus <= 0) return
      if (uses.size > 0) continue
      this.#entries.delete(path)
      surplus--
    }
  }
}

/** Stops polling a path. The response to a request in flight is ignored. */
function stop(entry: Entry): void {
  entry.timer?.cancel()
  entry.ask++
}
