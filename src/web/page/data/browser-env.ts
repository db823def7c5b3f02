// The browser APIs that the page's logic uses, as an interface, so that tests need neither a
// browser nor real time.

import { backoffMs } from '../../../base/backoff.ts'

export interface Timer {
  cancel(): void
}

/**
 * The status that `fetch` reports for a redirect. Redirects are not followed, since the page cannot
 * read responses from another origin.
 */
export const REDIRECTED = 0

/** An HTTP response with any status. */
export interface Reply {
  readonly status: number
  readonly etag: string | undefined
  /** With status 401: the `WWW-Authenticate` header. */
  readonly challenge?: string | undefined
  /** The `Date` header, which has a precision of one second. */
  readonly serverTimeMs: number | undefined
  json(): Promise<unknown>
  text(): Promise<string>
}

export type Method = 'PUT' | 'DELETE'

export interface BrowserEnv {
  /** The server's name in messages, such as `scheduler`. Default: `master`. */
  readonly peer?: string
  /** Milliseconds since the epoch, by the browser's clock. */
  now(): number
  delay(ms: number, fn: () => void): Timer
  /** Rejects only if there is no response. `path` is relative to the page. */
  get(path: string, headers?: Readonly<Record<string, string>>): Promise<Reply>
  /** Rejects only if there is no response. The default method is POST. */
  post(path: string, type: string, body: string, method?: Method): Promise<Reply>
}

/** The delay after this many consecutive failures: 1, 2, 4, 8, then 16 s. */
export function retryDelayMs(failures: number): number {
  return backoffMs({ firstMs: 1000, maxMs: 16_000 }, failures - 1)
}
