// The flags for the HTTP endpoints of a server.

import { UserError } from '../../base/errors.ts'
import { flag } from '../../base/flag.ts'
import type { FirewallRules } from './firewall.ts'
import { whyNoHosts } from './host-names.ts'

const GROUP = 'HTTP'

/** Part of the flags of every server. */
export const httpFlags = {
  firewall_rules: flag.json(readFirewallRules, {
    group: GROUP,
    help: 'JSON object of the rules that refuse requests: the paths in disabled_endpoints are answered 403.',
    example: '{"disabled_endpoints":{"paths":["/files/browse"]}}',
  }),
  allowed_hosts: flag.list({
    group: GROUP,
    help: 'More names under which browsers may change something here, such as that of a proxy. .example.org stands for all names that end so, and * for every name.',
    defaultText: "IP addresses, localhost, --hostname and the machine's own names",
    example: 'mesos.example.org',
    validate: whyNoHosts,
  }),
}

const CREDENTIALS = {
  group: GROUP,
  help: 'JSON file of the principals that may call over HTTP where --authenticate_http_… asks who calls: {"credentials":[{"principal":"ops","secret":"…"}]}',
  example: '/etc/mesos/credentials.json',
}
const authenticators = {
  group: GROUP,
  default: 'basic',
  help: 'How callers prove who they are. There is one way: basic, a principal and its secret.',
} as const

/** Part of the flags of masters and agents: which requests need authentication. */
export const authenticationFlags = {
  authenticate_http_readonly: flag.boolean({
    group: GROUP,
    help: 'Answer requests that only show something (/state, sandboxes, metrics) only to principals with credentials.',
  }),
  authenticate_http_readwrite: flag.boolean({
    group: GROUP,
    aliases: ['authenticate_http'],
    help: 'Answer requests that may change something (/api/v1, /machine/down) only to principals with credentials.',
  }),
  http_authenticators: flag.choice(['basic'], authenticators),
}

export const masterAuthenticationFlags = {
  credentials: flag.file(CREDENTIALS),
  authenticate_http_frameworks: flag.boolean({
    group: GROUP,
    help: 'Serve frameworks that connect over HTTP only if they have credentials.',
  }),
  http_framework_authenticators: flag.choice(['basic'], authenticators),
}

export const agentAuthenticationFlags = { http_credentials: flag.file(CREDENTIALS) }

/**
 * Checks the JSON of `--firewall_rules`, Mesos' message `Firewall`. Throws a `UserError` that names the mistake: a rule
 * that was silently ignored would protect nobody.
 */
export function readFirewallRules(value: unknown): FirewallRules {
  const rules = objectOf(value, 'it')
  for (const name of Object.keys(rules)) {
    if (name !== 'disabled_endpoints') throw wrong(`'${name}' is no rule that is known`)
  }
  if (rules['disabled_endpoints'] === undefined) return {}
  const rule = objectOf(rules['disabled_endpoints'], "'disabled_endpoints'")
  const { paths } = rule
  if (!Array.isArray(paths)) throw wrong("'disabled_endpoints.paths' is not an array")
  for (const path of paths as readonly unknown[]) {
    if (typeof path !== 'string' || !path.startsWith('/')) {
      throw wrong(`the path ${JSON.stringify(path)} does not begin with '/'`)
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
