// The logger `sandbox`: output goes through the log writer, without rotation.
//
// Containers get pipes, not the files, because `>/dev/stderr` opens whatever descriptor 2 is a
// second time, and truncates it if it is a file.

import { existsSync } from 'node:fs'
import { messageOf } from '../../../base/errors.ts'
import type { Account } from '../../machine/accounts.ts'
import type { LaunchSpec } from '../spec/processes.ts'
import type { ContainerLogger, Outputs } from './container-logger.ts'
import { LogrotateLogger, type LogrotateLoggerOptions } from './logrotate-logger.ts'
import { logsDir } from './protocol.ts'
import type { Rotation } from './rotation.ts'
import { sandboxLogger } from './sandbox-logger.ts'

const RETRY_MS = 5_000
const UNLIMITED: Rotation = { maxBytes: Number.MAX_SAFE_INTEGER, keep: 0 }

export type PipedLoggerOptions = Omit<LogrotateLoggerOptions, 'rotations' | 'prefix'>

export class PipedLogger implements ContainerLogger {
  readonly #o: PipedLoggerOptions
  /** Started on demand: an agent without containers needs no log writer. */
  #writer: Promise<LogrotateLogger> | undefined
  #isClosed = false

  constructor(options: PipedLoggerOptions) {
    this.#o = options
    // Containers of a previous agent process may be writing.
    if (existsSync(logsDir(options.runtimeDir, options.token))) this.#resume()
  }

  /** Retries, because containers block when their FIFOs are full. */
  #resume(): void {
    if (this.#isClosed) return
    this.#start().catch(() => setTimeout(() => this.#resume(), RETRY_MS).unref())
  }

  async open(spec: LaunchSpec, owner: Account | undefined): Promise<Outputs> {
    // This creates the files before the task is reported to run, or fails if that is impossible.
    const files = await sandboxLogger.open(spec, owner)
    if (this.#isClosed) return files
    try {
      const pipes = await (await this.#start()).open(spec, owner)
      files.close()
      return pipes
    } catch (error) {
      const fields = { container_id: spec.containerId, error: messageOf(error) }
      this.#o.log.warn(fields, 'the log writer failed; the container writes to its files directly')
      return files
    }
  }

  async ended(containerId: string): Promise<void> {
    await (await this.#running())?.ended(containerId)
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await (await this.#running())?.close()
  }

  async #running(): Promise<LogrotateLogger | undefined> {
    return this.#writer?.catch(() => undefined)
  }

  #start(): Promise<LogrotateLogger> {
    if (this.#writer) return this.#writer
    const rotations = { stdout: UNLIMITED, stderr: UNLIMITED }
    this.#writer = LogrotateLogger.start({ ...this.#o, rotations })
    this.#writer.catch(() => {
      this.#writer = undefined
    })
    return this.#writer
  }
}
