// Derives a server's HTTP authentication settings from its flags.

import { readFileSync, statSync } from 'node:fs'
import type { HttpTrust } from '../../actors/routes/authentication.ts'
import { Credentials } from '../../actors/routes/credentials.ts'
import type { Realm } from '../../actors/http.ts'
import { messageOf, UserError } from '../../base/errors.ts'
import { decodeText } from '../../base/text.ts'
import type { ServerFlags } from './common-flags.ts'

const REALMS = {
  authenticate_http_readonly: 'readonly',
  authenticate_http_readwrite: 'readwrite',
  authenticate_http_frameworks: 'scheduler',
} as const satisfies Partial<Record<keyof ServerFlags, Realm>>

const BY_OTHERS = 0o007

/**
 * `name`: master or agent. Throws a `UserError` if the credentials are invalid, or required but
 * missing.
 */
export function httpTrust(
  name: string,
  flags: ServerFlags,
): HttpTrust & { readonly warnings: readonly string[] } {
  const protectedRealms = Object.entries(REALMS).filter(
    ([flag]) => flags[flag as keyof typeof REALMS],
  )
  const flag = name === 'agent' ? 'http_credentials' : 'credentials'
  const path = flags[flag]
  const trust = {
    server: `mesos-${name}`,
    closed: new Set(protectedRealms.map(([, realm]) => realm)),
  }
  if (path !== undefined) {
    const credentials = credentialsIn(path, flag)
    const isExposed = statSync(path).mode & BY_OTHERS
    const warnings = isExposed
      ? [`Flag '--${flag}': the file is accessible to other users; restrict it with chmod o=.`]
      : []
    return { ...trust, credentials, warnings }
  }
  if (protectedRealms[0] && flags.cluster_secret === undefined) {
    throw new UserError(
      'invalid_value',
      `Flag '--${protectedRealms[0][0]}' would reject every request: no credentials are configured.`,
      {
        hint: `Pass a credentials file with '--${flag}', or a cluster secret with '--cluster_secret'.`,
      },
    )
  }
  return { ...trust, warnings: [] }
}

function credentialsIn(path: string, flag: string): Credentials {
  try {
    return new Credentials(decodeText(readFileSync(path)))
  } catch (error) {
    throw new UserError('invalid_value', `Flag '--${flag}': ${path}: ${messageOf(error)}.`)
  }
}
