// Starts the container logger that the flags name.

import type { Logger } from '../../../base/log.ts'
import type { ContainerLogger } from './container-logger.ts'
import { type LoggerFlags, rotationsOfFlags, SANDBOX_LOGGER } from './flags.ts'
import { LogrotateLogger } from './logrotate-logger.ts'
import { PipedLogger } from './piped-logger.ts'

export interface LoggerStart {
  readonly flags: LoggerFlags
  readonly runtimeDir: string
  /** Token of this work directory's agents. */
  readonly token: string
  /** As in `LogrotateLoggerOptions`. */
  readonly joinFiles?: readonly string[]
  readonly log: Logger
}

export async function startLogger(start: LoggerStart): Promise<ContainerLogger> {
  const { flags, ...rest } = start
  if (flags.container_logger === SANDBOX_LOGGER) return new PipedLogger(rest)
  return LogrotateLogger.start({
    ...rest,
    rotations: rotationsOfFlags(flags),
    prefix: flags.container_logger_environment_variable_prefix,
  })
}
