// A fake `BrowserEnv`: the test advances the clock and supplies the responses.

import type { Method, Reply, Timer, BrowserEnv } from '../../../src/web/page/data/browser-env.ts'

export type Answer = (path: string, headers: Readonly<Record<string, string>>) => Promise<Reply>

/** An answer that makes `fetch` reject, as when the master cannot be reached. */
export const unreachable: Answer = () => Promise.reject(new TypeError('Failed to fetch'))

/** The headers with which `answer` gets a request that changes something. */
export const POSTED = {}

export class FakeEnv implements BrowserEnv {
  answer: Answer = unreachable
  /** All requested paths, in order. */
  readonly requested: string[] = []
  readonly posted: {
    readonly path: string
    readonly type: string
    readonly body: string
    readonly method?: Method
  }[] = []
  #nowMs = 1_795_337_500_000
  #timers: { readonly atMs: number; readonly fn: () => void }[] = []

  now(): number {
    return this.#nowMs
  }

  delay(ms: number, fn: () => void): Timer {
    const timer = { atMs: this.#nowMs + ms, fn }
    this.#timers.push(timer)
    return {
      cancel: () => {
        this.#timers = this.#timers.filter(other => other !== timer)
      },
    }
  }

  get(path: string, headers: Readonly<Record<string, string>> = {}): Promise<Reply> {
    this.requested.push(path)
    return this.answer(path, headers)
  }

  post(path: string, type: string, body: string, method?: Method): Promise<Reply> {
    this.posted.push({ path, type, body, ...(method && { method }) })
    return this.answer(path, POSTED)
  }

  get pendingTimers(): number {
    return this.#timers.length
  }

  /** Runs whatever is ready, then lets time pass from timer to timer. */
  async advance(ms: number): Promise<void> {
    const endMs = this.#nowMs + ms
    await settle()
    for (let next = this.#due(endMs); next; next = this.#due(endMs)) {
      this.#timers = this.#timers.filter(other => other !== next)
      this.#nowMs = next.atMs
      next.fn()
      await settle()
    }
    this.#nowMs = endMs
  }

  #due(endMs: number) {
    const [next] = this.#timers.filter(timer => timer.atMs <= endMs).sort((a, b) => a.atMs - b.atMs)
    return next
  }
}

/** Waits until all settled promises have been handled: an immediate comes after them. */
export function settle(): Promise<void> {
  return new Promise(done => setImmediate(done))
}

export function reply(status: number, body: unknown, more: Partial<Reply> = {}): Reply {
  const text = typeof body === 'string' ? body : JSON.stringify(body)
  return {
    status,
    etag: undefined,
    serverTimeMs: undefined,
    json: async () => JSON.parse(text) as unknown,
    text: async () => text,
    ...more,
  }
}
