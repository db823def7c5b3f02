// Writes the files of `--log_dir` in a thread of its own, so that a stalled disk blocks only that thread.

import { parentPort, Worker, workerData } from 'node:worker_threads'
import { LOG_LEVELS, type LogLevel } from '../log.ts'
import { LogFiles, type LogFilesOptions } from './log-files.ts'
import { SharedQueue } from './shared-queue.ts'

/** Space for lines that wait for the disk: some minutes of a usual log. */
const QUEUE_BYTES = 4 * 1024 * 1024
/** At exit, the process waits for the queue to drain, as long as the disk writes at least one line within this time. */
const DRAIN_TIMEOUT_MS = 5_000

type Files = Omit<LogFilesOptions, 'onError' | 'now'>

interface WorkerData {
  readonly memory: SharedArrayBuffer
  readonly files: Files
}

export interface LogThreadOptions {
  readonly files: Files
  /** The program of the thread, which calls `writeLogFiles`. */
  readonly program: URL
  /** Called with the reason why lines are not written. It may write to this same log. */
  readonly onError: (why: string) => void
  readonly queueBytes?: number
}

export class LogThread {
  readonly #queue: SharedQueue
  readonly #onError: (why: string) => void
  #hasEnded = false
  /** Number of lines that were lost since the last line that was queued. */
  #missing = 0
  /** All lines dropped because the disk was too slow or the thread had exited. */
  lost = 0

  constructor({ files, program, onError, queueBytes = QUEUE_BYTES }: LogThreadOptions) {
    this.#queue = new SharedQueue(queueBytes)
    this.#onError = onError
    const data: WorkerData = { memory: this.#queue.memory, files }
    const worker = new Worker(program, { workerData: data, execArgv: [] })
    worker.on('message', onError)
    worker.on('error', ({ message }) => {
      this.#hasEnded = true
      onError(`stopped writing the log to ${files.directory}: ${message}`)
    })
    worker.unref()
  }

  write(line: string, level: LogLevel): void {
    if (this.#hasEnded) {
      this.lost++
      return
    }
    if (this.#missing > 0) {
      const gap = `(${this.#missing} lines were lost: the disk was too slow)\n`
      if (this.#put(gap, 'error')) this.#missing = 0
    }
    if (this.#missing === 0 && this.#put(line, level)) return
    this.lost++
    if (this.#missing++ === 0) {
      this.#onError('the disk of --log_dir is too slow; dropping lines from the log files')
    }
  }

  /** Blocks until all lines are written. Returns false if the disk has stalled. */
  drain(limitMs = DRAIN_TIMEOUT_MS): boolean {
    return this.#hasEnded || this.#queue.drain(limitMs)
  }

  #put(line: string, level: LogLevel): boolean {
    return this.#queue.put(Buffer.from(`${LOG_LEVELS.indexOf(level)}${line}`))
  }
}

/** The main loop of the log thread. It never returns. */
export function writeLogFiles(): never {
  const { memory, files } = workerData as WorkerData
  const queue = new SharedQueue(memory)
  const log = new LogFiles({
    ...files,
    // oxlint-disable-next-line unicorn/require-post-message-target-origin -- threads have no origin
    onError: why => parentPort!.postMessage(why),
    now: () => performance.now(),
  })
  for (;;) {
    queue.take(bytes => {
      const item = Buffer.from(bytes.buffer).toString()
      log.write(item.slice(1), LOG_LEVELS[Number(item[0])] as LogLevel)
    })
  }
}
