// The flags for the HTTP endpoints of a server.

import { UserError } from '../../base/errors.ts'
import { flag } from '../../base/flag.ts'
import type { FirewallRules } from './firewall.ts'
import { validateHosts } from './host-names.ts'

const GROUP = 'HTTP'

/** Part of the flags of every server. */
export const httpFlags = {
  firewall_rules: flag.json(readFirewallRules, {
    group: GROUP,
    help: 'Firewall rules as JSON. Requests for the paths in disabled_endpoints get status 403.',
    example: '{"disabled_endpoints":{"paths":["/files/browse"]}}',
  }),
  allowed_hosts: flag.list({
    group: GROUP,
    help: "Additional host names from which browsers may change state, such as a proxy's name. .example.org matches all subdomains, and * matches every name.",
    defaultText: "IP addresses, localhost, --hostname and the host's own names",
    example: 'mesos.example.org',
    validate: validateHosts,
  }),
}

const CREDENTIALS = {
  group: GROUP,
  help: 'JSON file with the principals and secrets that the --authenticate_http_… flags accept: {"credentials":[{"principal":"ops","secret":"…"}]}',
  example: '/etc/mesos/credentials.json',
}
const authenticators = {
  group: GROUP,
  default: 'basic',
  help: 'HTTP authentication scheme. Only basic is supported.',
} as const

/** Part of the flags of masters and agents: which requests need authentication. */
export const authenticationFlags = {
  authenticate_http_readonly: flag.boolean({
    group: GROUP,
    help: 'Require credentials for read-only endpoints (/state, sandboxes, metrics).',
  }),
  authenticate_http_readwrite: flag.boolean({
    group: GROUP,
    aliases: ['authenticate_http'],
    help: 'Require credentials for endpoints that may change state (/api/v1, /machine/down).',
  }),
  http_authenticators: flag.choice(['basic'], authenticators),
}

export const masterAuthenticationFlags = {
  credentials: flag.file(CREDENTIALS),
  authenticate_http_frameworks: flag.boolean({
    group: GROUP,
    help: 'Require credentials from frameworks that connect over HTTP.',
  }),
  http_framework_authenticators: flag.choice(['basic'], authenticators),
}

export const agentAuthenticationFlags = { http_credentials: flag.file(CREDENTIALS) }

/**
 * Validates `--firewall_rules`, Mesos' message `Firewall`. Throws a `UserError` for unknown rules
 * too: silently ignoring one would leave endpoints exposed.
 */
export function readFirewallRules(value: unknown): FirewallRules {
  const rules = objectOf(value, 'the value')
  for (const name of Object.keys(rules)) {
    if (name !== 'disabled_endpoints') throw wrong(`unknown rule '${name}'`)
  }
  if (rules['disabled_endpoints'] === undefined) return {}
  const rule = objectOf(rules['disabled_endpoints'], "'disabled_endpoints'")
  const { paths } = rule
  if (!Array.isArray(paths)) throw wrong("'disabled_endpoints.paths' is not an array")
  for (const path of paths as readonly unknown[]) {
    if (typeof path !== 'string' || !path.startsWith('/')) {
      throw wrong(`the path ${JSON.stringify(path)} does not start with '/'`)
    }
  }
  return { disabled_endpoints: { paths: paths as readonly string[] } }
}

function objectOf(value: unknown, what: string): { readonly [name: string]: unknown } {
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) {
    return value as { readonly [name: string]: unknown }
  }
  throw wrong(`${what} is not a JSON object`)
}

const wrong = (what: string): UserError => new UserError('invalid_value', what)
