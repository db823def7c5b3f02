// CPU time and memory that the processes of a session use, read from /proc.

import { readdirSync, readFileSync } from 'node:fs'

const TICKS_PER_SECOND = 100
export const PAGE_BYTES = 4096
/** One scan of all processes answers all requests within this time. */
const POLL_MS = 100

export interface Usage {
  readonly userSecs: number
  readonly systemSecs: number
  readonly rssBytes: number
}

const NOTHING: Usage = { userSecs: 0, systemSecs: 0, rssBytes: 0 }

export class SessionUsage {
  #sessions = new Map<number, Usage>()
  #polledAtMs = Number.NEGATIVE_INFINITY

  /** Resource use of the session that `leader` leads. Processes that left the session are not counted. */
  of(leader: number): Usage {
    const now = performance.now()
    if (now - this.#polledAtMs > POLL_MS) {
      this.#poll()
      this.#polledAtMs = now
    }
    return this.#sessions.get(leader) ?? NOTHING
  }

  #poll(): void {
    this.#sessions = new Map()
    for (const name of readdirSync('/proc')) {
      if (!/^\d+$/.test(name)) continue
      let text: string
      try {
        text = readFileSync(`/proc/${name}/stat`, 'latin1')
      } catch {
        continue
      }
      const { session, ...own } = parseUsage(text)
      const sum = this.#sessions.get(session) ?? NOTHING
      this.#sessions.set(session, {
        userSecs: sum.userSecs + own.userSecs,
        systemSecs: sum.systemSecs + own.systemSecs,
        rssBytes: sum.rssBytes + own.rssBytes,
      })
    }
  }
}

/** Reads the text of /proc/<pid>/stat. Times are those of the process itself and of its children that have exited and were waited for. */
export function parseUsage(text: string): Usage & { readonly session: number } {
  // The second field, the program's name in parentheses, may contain anything. What follows starts with proc(5)'s third field.
  const fields = text
    .slice(text.lastIndexOf(')') + 2)
    .split(' ')
    .map(Number)
  return {
    session: fields[3]!,
    userSecs: (fields[11]! + fields[13]!) / TICKS_PER_SECOND,
    systemSecs: (fields[12]! + fields[14]!) / TICKS_PER_SECOND,
    rssBytes: fields[21]! * PAGE_BYTES,
  }
}
