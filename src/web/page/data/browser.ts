// The real `BrowserEnv` (clock, timers and requests), and clipboard access.

import type { Reply, BrowserEnv } from './browser-env.ts'

/**
 * Timeout for the response headers. A master that accepts a connection and then stays silent counts as unreachable.
 */
const HEADERS_TIMEOUT_MS = 8_000
/** Timeout for the response body. Long, because a large state takes time over a slow line. */
const BODY_TIMEOUT_MS = 60_000

export const browserEnv: BrowserEnv = {
  now: () => Date.now(),
  delay(ms, fn) {
    const id = setTimeout(fn, ms)
    return { cancel: () => clearTimeout(id) }
  },
  async get(path, headers = {}) {
    const abort = new AbortController()
    let timer = setTimeout(() => abort.abort(), HEADERS_TIMEOUT_MS)
    try {
      // `no-store`: the browser's cache would answer If-None-Match itself, and hide a 304.
      const response = await fetch(path, {
        headers,
        cache: 'no-store',
        // A redirect to another master then has the status 0.
        redirect: 'manual',
        signal: abort.signal,
      })
      clearTimeout(timer)
      timer = setTimeout(() => abort.abort(), BODY_TIMEOUT_MS)
      const body = await response.text()
      return replyOf(response, body)
    } finally {
      clearTimeout(timer)
    }
  },
  async post(path, type, body, method) {
    const response = await fetch(path, {
      method: method ?? 'POST',
      // Proves to a master behind a proxy that the request comes from its own page: other origins
      // cannot send this header.
      headers: { 'Content-Type': type, 'X-Requested-With': 'mesos' },
      body,
      redirect: 'manual',
      signal: AbortSignal.timeout(POST_TIMEOUT_MS),
    })
    return replyOf(response, await response.text())
  },
}

/** Long, because the browser may prompt for a user name and a password during the request. */
const POST_TIMEOUT_MS = 600_000

function replyOf(response: Response, body: string): Reply {
  const date = Date.parse(response.headers.get('Date') ?? '')
  return {
    status: response.status,
    etag: response.headers.get('ETag') ?? undefined,
    challenge: response.headers.get('WWW-Authenticate') ?? undefined,
    serverTimeMs: Number.isNaN(date) ? undefined : date,
    json: async () => JSON.parse(body) as unknown,
    text: async () => body,
  }
}

/** Puts text on the clipboard; resolves to whether that worked. */
export async function copyText(text: string): Promise<boolean> {
  try {
    await navigator.clipboard.writeText(text)
    return true
  } catch {
    // Browsers give `navigator.clipboard` to https and localhost only, and masters are mostly plain
    // http.
    return copyBySelection(text)
  }
}

function copyBySelection(text: string): boolean {
  const focused = document.activeElement
  const area = document.createElement('textarea')
  area.value = text
  area.className = 'visually-hidden'
  document.body.append(area)
  area.select()
  const copied = document.execCommand('copy')
  area.remove()
  if (focused instanceof HTMLElement) focused.focus()
  return copied
}
