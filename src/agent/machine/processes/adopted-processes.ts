// Waits for processes that are not this agent's children, because a previous agent process started them.
//
// The kernel reports a process' end only to its parent, so this file polls the processes several times a second. The cheapest system call
// tells whether a pid exists. But the pid may have been given to another process, or may belong to a process that has exited and that its
// parent has not waited for. So each poll checks every fifth process in /proc, in rotation. With thousands of processes, polls are less
// frequent.

import { readdirSync } from 'node:fs'
import { readStat } from './process-table.ts'

const POLL_MS = 200
/** Polling takes at most this part of the agent's time. */
const POLL_SHARE = 0.04
/** One process in this many is checked in /proc at each poll. */
const CLOSE_EVERY = 5

interface Watched {
  readonly pid: number
  /** Start time, as in `Stat`. */
  readonly start: string
  readonly ended: () => void
}

export class AdoptedProcesses {
  readonly #watched = new Set<Watched>()
  #timer: NodeJS.Timeout | undefined
  #polls = 0

  /** Resolves when the process has exited, or immediately if it already has. */
  ended(pid: number, start: string): Promise<void> {
    return new Promise(resolve => {
      if (!isRunningProcess(pid, start)) return resolve()
      this.#watched.add({ pid, start, ended: resolve })
      this.#timer ??= setTimeout(() => this.#poll(), POLL_MS)
    })
  }

  close(): void {
    clearTimeout(this.#timer)
    this.#watched.clear()
  }

  #poll(): void {
    const startedAtMs = performance.now()
    let turn = this.#polls++
    for (const watched of this.#watched) {
      const { pid, start } = watched
      if (turn++ % CLOSE_EVERY === 0 ? isRunningProcess(pid, start) : exists(pid)) continue
      this.#watched.delete(watched)
      watched.ended()
    }
    this.#timer = undefined
    if (this.#watched.size === 0) return
    const waitMs = Math.max(POLL_MS, (performance.now() - startedAtMs) / POLL_SHARE)
    this.#timer = setTimeout(() => this.#poll(), waitMs)
  }
}

/** Whether a process runs. A zombie does not, unless only its first thread has exited. */
export function isRunningProcess(pid: number, start: string): boolean {
  const stat = readStat(pid)
  if (stat?.start !== start) return false
  return stat.state !== 'Z' || hasOtherThreads(pid)
}

function hasOtherThreads(pid: number): boolean {
  try {
    return readdirSync(`/proc/${pid}/task`).length > 1
  } catch {
    return false
  }
}

function exists(pid: number): boolean {
  try {
    process.kill(pid, 0)
    return true
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM'
  }
}
