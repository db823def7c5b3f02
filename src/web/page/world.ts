// The browser, as the page's logic uses it, so that its tests need neither a browser nor real
// time.

export interface Timer {
  cancel(): void
}

/**
 * The status that `fetch` gives a redirect. Redirects are not followed, since the page could not read the answer of another origin.
 */
export const REDIRECTED = 0

/** An answer of the master, whatever its status. */
export interface Reply {
  readonly status: number
  readonly etag: string | undefined
  /** With status 401: the `WWW-Authenticate` header. */
  readonly challenge?: string | undefined
  /** The master's clock when it answered (whole seconds), if it said so. */
  readonly serverTimeMs: number | undefined
  json(): Promise<unknown>
  text(): Promise<string>
}

export type Method = 'PUT' | 'DELETE'

export interface World {
  /** The server's name in messages, such as `scheduler`. Default: `master`. */
  readonly peer?: string
  /** Milliseconds since the epoch by this machine's clock. */
  now(): number
  delay(ms: number, fn: () => void): Timer
  /** Asks the master; rejects only when no answer comes. `path` is relative to the page. */
  get(path: string, headers?: Readonly<Record<string, string>>): Promise<Reply>
  /** Sends a request that changes something; rejects only when no answer comes. The default method is POST. */
  post(path: string, type: string, body: string, method?: Method): Promise<Reply>
}

/**
 * 1, 2, 4, 8, then 16 s between tries: soon at first, and no burden on a master that has trouble.
 */
export function backoffMs(failures: number): number {
  return 1000 * 2 ** Math.min(Math.max(failures - 1, 0), 4)
}
