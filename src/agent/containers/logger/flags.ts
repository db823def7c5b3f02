// The agent's flags about the output of containers. In Mesos these are parameters of a module; here they are flags that begin with
// `container_logger_` and end with the module's names.

import { megabytes } from '../../../base/bytes.ts'
import { defineFlags, type FlagValues, flag } from '../../../base/flags.ts'
import { MIN_BYTES, parseOptions, type Rotations } from './rotation.ts'

export const SANDBOX_LOGGER = 'sandbox'
/** The name of Mesos' module. */
export const LOGROTATE_LOGGER = 'org_apache_mesos_LogrotateContainerLogger'

const group = 'Task logs'
const DEFAULT_SIZE = megabytes(10)
const DEFAULT_OPTIONS = 'rotate 1'

const size = (stream: string) =>
  flag.bytes({
    group,
    default: DEFAULT_SIZE,
    min: MIN_BYTES,
    help: `Maximum size of a container's ${stream} file. At this size the file is rotated.`,
  })

const options = (stream: string) =>
  flag.string({
    group,
    default: DEFAULT_OPTIONS,
    help: `Rotation of ${stream}: 'rotate COUNT' retains COUNT old files, of which ${stream}.1 is the newest.`,
    example: 'rotate 9',
    validate: text => {
      const parsed = parseOptions(text)
      return typeof parsed === 'string' ? parsed : undefined
    },
  })

export const loggerFlags = defineFlags({
  container_logger: flag.choice([SANDBOX_LOGGER, LOGROTATE_LOGGER], {
    group,
    default: SANDBOX_LOGGER,
    help: 'How container logs are stored. sandbox: in the sandbox files stdout and stderr, without a size limit. org_apache_mesos_LogrotateContainerLogger: in the same files, with rotation.',
  }),
  container_logger_max_stdout_size: size('stdout'),
  container_logger_max_stderr_size: size('stderr'),
  container_logger_logrotate_stdout_options: options('stdout'),
  container_logger_logrotate_stderr_options: options('stderr'),
  container_logger_environment_variable_prefix: flag.string({
    group,
    default: 'CONTAINER_LOGGER_',
    help: 'Prefix of the environment variables with which a task overrides the rotation settings: …MAX_STDOUT_SIZE, …LOGROTATE_STDOUT_OPTIONS, and the same for STDERR.',
    validate: text =>
      /^[A-Za-z_]\w*$/.test(text)
        ? undefined
        : `'${text}' is not a valid prefix of an environment variable name`,
  }),
})

export type LoggerFlags = FlagValues<typeof loggerFlags>

/** Errors in the combination of these flags. */
export function loggerErrors(flags: LoggerFlags): string[] {
  if (flags.container_logger !== SANDBOX_LOGGER) return []
  return Object.keys(loggerFlags)
    .map(name => name as keyof LoggerFlags)
    .filter(name => name !== 'container_logger' && flags[name] !== loggerFlags[name].default)
    .map(name => `Flag '--${name}' requires '--container_logger=${LOGROTATE_LOGGER}'.`)
}

export function rotationsOfFlags(flags: LoggerFlags): Rotations {
  const keep = (text: string): number => Number(parseOptions(text))
  return {
    stdout: {
      maxBytes: flags.container_logger_max_stdout_size,
      keep: keep(flags.container_logger_logrotate_stdout_options),
    },
    stderr: {
      maxBytes: flags.container_logger_max_stderr_size,
      keep: keep(flags.container_logger_logrotate_stderr_options),
    },
  }
}
