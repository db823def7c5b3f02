// The flags that all servers have: where they listen, how others reach them, and their log.

import { flag } from './flag.ts'

export interface ServerFlagsOptions {
  /** The name of the server in the help: master, agent. */
  readonly server: string
  readonly port: number
  readonly portHelp: string
  /** Other names of `--port`. */
  readonly portAliases?: readonly string[]
  /** The help of `--hostname`. */
  readonly hostnameHelp: string
}

/** The part of a server's flags that concerns its address. */
export function addressFlags({
  server,
  port,
  portHelp,
  portAliases = [],
  hostnameHelp,
}: ServerFlagsOptions) {
  return {
    ip: flag.string({
      group: 'Network and directories',
      help: 'IP address to listen on. 0.0.0.0 means all interfaces.',
      defaultText: 'all interfaces; advertises the address of the host name',
      example: '127.0.0.1',
      validate: validateIp,
    }),
    ip_discovery_command: flag.string({
      group: 'Network and directories',
      help: 'Shell command that prints the IP address to listen on. Alternative to --ip.',
      example: "hostname -I | cut -d' ' -f1",
    }),
    port: flag.integer({
      group: 'Network and directories',
      default: port,
      min: 0,
      max: 65_535,
      aliases: portAliases,
      help: portHelp,
    }),
    advertise_ip: flag.string({
      group: 'Network and directories',
      help: `IP address at which other processes reach this ${server}, if it differs from --ip.`,
      example: '203.0.113.5',
      validate: text =>
        validateIp(text) ?? (text === '0.0.0.0' ? 'nobody can be reached at 0.0.0.0' : undefined),
    }),
    advertise_port: flag.integer({
      group: 'Network and directories',
      min: 1,
      max: 65_535,
      help: `Port at which other processes reach this ${server}, if it differs from --port.`,
    }),
    hostname: flag.string({
      group: 'Network and directories',
      help: hostnameHelp,
      defaultText: 'the advertised address',
      example: `${server}-1.example.org`,
      validate: validateHostname,
    }),
    hostname_lookup: flag.boolean({
      group: 'Network and directories',
      default: false,
      help: 'Without --hostname, look up the host name of the advertised address in DNS or /etc/hosts.',
    }),
  }
}

const BYTE = /^(25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)$/

/** Returns an error text unless `text` is an IPv4 address. */
export function validateIp(text: string): string | undefined {
  const parts = text.split('.')
  if (parts.length === 4 && parts.every(part => BYTE.test(part))) return undefined
  return `'${text}' is not an IPv4 address`
}

const MAX_HOSTNAME_LENGTH = 253

function validateHostname(text: string): string | undefined {
  if (text === '') return 'the value is empty'
  if (text.length <= MAX_HOSTNAME_LENGTH && /^\w([\w.-]*\w)?$/.test(text)) return undefined
  return `'${text}' is not a host name`
}

/** The part of a server's flags that concerns its log. */
export const logFlags = {
  logging_level: flag.choice(['debug', 'info', 'warn', 'error'], {
    group: 'Log',
    default: 'info',
    spellings: { INFO: 'info', WARNING: 'warn', ERROR: 'error' },
    help: 'Minimum level to log. INFO, WARNING and ERROR are accepted as aliases.',
  }),
  log_dir: flag.path({
    group: 'Log',
    help: 'Directory for log files: mesos-master.INFO or mesos-agent.INFO, and .WARNING and .ERROR files for those levels and above. They are also served at /files.',
    defaultText: 'no files',
    example: '/var/log/mesos',
  }),
  log_dir_size: flag.bytes({
    group: 'Log',
    default: 2 ** 30,
    min: 2 ** 20,
    help: 'Maximum total size of the files in --log_dir. The oldest are deleted.',
  }),
  external_log_file: flag.path({
    group: 'Log',
    help: 'Log file that another program writes, such as a collector of standard error. It is only read, for /files and the dashboard.',
    defaultText: 'none',
    example: '/var/log/mesos/master.log',
  }),
  quiet: flag.boolean({
    group: 'Log',
    help: 'Do not log to standard error.',
  }),
  log_format: flag.choice(['text', 'json'], {
    group: 'Log',
    default: 'text',
    help: 'Log format: one line of text or one JSON object per record.',
  }),
}
