// Graceful termination of a container's processes. The grace period applies to all of them, not
// only to the first: a shell dies of SIGTERM immediately, while the server behind it is still
// shutting down.

import { readlinkSync } from 'node:fs'
import { isRunningProcess } from './adopted-processes.ts'
import { isTerminalRelay, programName, readStat, type Stat } from './process-table.ts'
import { signalTo } from './signal-to.ts'

const MIN_POLL_MS = 2
const MAX_POLL_MS = 200

/** Programs that commonly receive a server's output through a pipe, and exit at its end. */
const LOG_FILTERS = /^(tee|cat|logger|ts|sed|grep|[gm]?awk|rotatelogs|cronolog|svlogd|multilog)$/

/** Tracks the processes that were sent SIGTERM. */
export class Termination {
  #pending: readonly Stat[] = []

  /** Whether a process that was signalled still runs. */
  isPending(): boolean {
    this.#pending = this.#pending.filter(({ pid, start }) => isRunningProcess(pid, start))
    return this.#pending.length > 0
  }

  /**
   * Signals these processes, but log filters only if nothing else is left: without its `tee`, a
   * server would die of SIGPIPE when it logs its shutdown.
   */
  signal(pids: readonly number[], signal: NodeJS.Signals = 'SIGTERM'): void {
    this.resume(pids)
    for (const { pid } of this.#pending) signalTo(pid, signal)
  }

  /** As `signal`, for processes that a previous agent process has signalled already. */
  resume(pids: readonly number[]): void {
    const running = pids
      .flatMap(pid => readStat(pid) ?? [])
      .filter(({ pid, start }) => isRunningProcess(pid, start) && !isTerminalRelay(pid))
    const programs = running.filter(({ pid }) => !isLogFilter(pid))
    this.#pending = programs.length > 0 ? programs : running
  }
}

function isLogFilter(pid: number): boolean {
  try {
    if (!LOG_FILTERS.test(programName(pid))) return false
    return readlinkSync(`/proc/${pid}/fd/0`).startsWith('pipe:')
  } catch {
    return false
  }
}

/** Polls with exponential back-off, and resolves when `condition` is false. */
export async function pollWhile(condition: () => boolean | Promise<boolean>): Promise<void> {
  for (let ms = MIN_POLL_MS; await condition(); ms = Math.min(2 * ms, MAX_POLL_MS)) {
    await new Promise(resolve => setTimeout(resolve, ms))
  }
}
