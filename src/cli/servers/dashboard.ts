// The dashboard's files, read from dist/web beside the running program and served from memory.

import { readdirSync, readFileSync } from 'node:fs'
import { basename, extname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { HttpResponse } from '../../actors/http.ts'

const TYPES: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.svg': 'image/svg+xml',
  '.map': 'application/json',
}

/** Directory of the dashboard, beside the bundled commands. */
export const dashboardDirectory = fileURLToPath(new URL('./web/', import.meta.url))

/** The start pages of the master, mesos-marathon and mesos-chronos. Each server serves only its own. */
const FIRST_PAGES = ['index.html', 'services.html', 'jobs.html'] as const

/** Responses by path: `/` is the page `first`. Empty if there is no dashboard in `directory`. */
export function dashboard(
  directory: string,
  first: (typeof FIRST_PAGES)[number] = 'index.html',
): ReadonlyMap<string, HttpResponse> {
  const out = new Map<string, HttpResponse>()
  let names: readonly string[]
  try {
    names = readdirSync(directory)
  } catch {
    return out
  }
  for (const file of names) {
    // Every browser accepts gzip, and only browsers request scripts and styles.
    const isPacked = extname(file) === '.gz'
    const name = isPacked ? basename(file, '.gz') : file
    const type = TYPES[extname(name)]
    if (type === undefined) continue
    if (name !== first && FIRST_PAGES.some(page => page === name)) continue
    const response = {
      status: 200,
      // An upgrade replaces master and page together, so browsers must check for a new page each time.
      headers: {
        'content-type': type,
        'cache-control': 'no-cache',
        ...(isPacked && { 'content-encoding': 'gzip' }),
        // Against clickjacking: another site could embed this page, and have people type into a terminal that they do not see.
        ...(name === 'terminal.html' && { 'content-security-policy': "frame-ancestors 'none'" }),
      },
      body: readFileSync(join(directory, file)),
    }
    out.set(`/${name}`, response)
    if (name === first) out.set('/', response)
  }
  return out
}
