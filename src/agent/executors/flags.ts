// The flags for executors that connect over HTTP.

import { flag } from '../../base/flag.ts'

/** The kernel's limit for the address of a Unix socket, with a zero at its end. */
const SOCKET_PATH_BYTES = 108

export const executorApiFlags = {
  authenticate_http_executors: flag.boolean({
    group: 'Executors',
    help: 'Require executors that connect over HTTP to send the token from their environment. Always enabled with a cluster secret.',
  }),
  jwt_secret_key: flag.file({
    aliases: ['executor_secret_key'],
    group: 'Executors',
    help: 'File with the key that signs executor tokens (JSON Web Tokens, HS256).',
    example: '/etc/mesos/jwt-key',
  }),
  http_executor_domain_sockets: flag.boolean({
    group: 'Executors',
    help: 'Also serve executors on a Unix socket, whose path they find in MESOS_DOMAIN_SOCKET.',
  }),
  domain_socket_location: flag.path({
    group: 'Executors',
    help: `Path of the executor socket; less than ${SOCKET_PATH_BYTES} bytes.`,
    defaultText: 'agent.sock in --runtime_dir',
    example: '/run/mesos/agent.sock',
    validate: validateSocketPath,
  }),
}

interface Given {
  readonly authenticate_http_executors: boolean
  readonly jwt_secret_key: string | undefined
  readonly cluster_secret: string | undefined
  readonly http_executor_domain_sockets: boolean
  readonly domain_socket_location: string | undefined
}

/** Error messages for invalid combinations of these flags. */
export function executorApiErrors(flags: Given): readonly string[] {
  const { jwt_secret_key: key, cluster_secret: secret } = flags
  const errors: string[] = []
  if (flags.authenticate_http_executors && key === undefined && secret === undefined) {
    errors.push("Flag '--authenticate_http_executors' requires '--jwt_secret_key'.")
  }
  if (key !== undefined && secret !== undefined) {
    errors.push(
      "Flag '--jwt_secret_key' cannot be combined with '--cluster_secret', from which executor tokens are derived.",
    )
  }
  if (flags.domain_socket_location !== undefined && !flags.http_executor_domain_sockets) {
    errors.push("Flag '--domain_socket_location' needs '--http_executor_domain_sockets'.")
  }
  return errors
}

/** The reason why no Unix socket can have this path; undefined if one can. */
export function validateSocketPath(path: string): string | undefined {
  const bytes = Buffer.byteLength(path)
  return bytes < SOCKET_PATH_BYTES
    ? undefined
    : `it has ${bytes} bytes; a socket path must have less than ${SOCKET_PATH_BYTES}`
}
