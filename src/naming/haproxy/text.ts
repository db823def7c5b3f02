// The configuration of HAProxy for all apps. The same apps give the same text, so that HAProxy is not reloaded needlessly.

import type { Steps } from '../../base/steps.ts'
import { type App, type Place, placesOf, servicePorts } from './apps.ts'
import { isInGroup, type PortSettings, settingsOf } from './labels.ts'

export interface ProxyOptions {
  /** Replaces `DEFAULT_HEAD`. */
  readonly head?: string | undefined
  readonly groups: readonly string[]
  /** Files with certificates for port 443. */
  readonly certificates: readonly string[]
}

export interface ProxyText {
  readonly text: string
  /** Messages for people about settings of apps that could not be applied. */
  readonly problems: readonly string[]
}

/**
 * A connection that an instance refuses goes to another one (`redispatch`). The page with statistics is there so that the configuration is
 * valid without any app. Without `no strict-limits`, HAProxy does not start where it may open fewer files than twice `maxconn`.
 */
export const DEFAULT_HEAD = `global
  maxconn 50000
  no strict-limits
defaults
  maxconn 10000
  retries 3
  option redispatch 1
  option dontlognull
  timeout connect 3s
  timeout client 30s
  timeout server 30s
  timeout tunnel 1h
  timeout http-request 15s
  timeout http-keep-alive 1s
  timeout queue 30s
  default-server init-addr last,libc,none
listen stats
  bind 127.0.0.1:9090
  mode http
  stats enable
  monitor-uri /_haproxy_health_check
`

interface Served {
  readonly name: string
  readonly settings: PortSettings
  readonly places: readonly Place[]
  readonly isChecked: boolean
}

/** Builds the configuration in steps, several for each port. */
export function* proxyText(apps: readonly App[], options: ProxyOptions): Steps<ProxyText> {
  const problems: string[] = []
  const served = yield* servedPorts(apps, options, problems)
  const named = served.filter(({ settings }) => settings.hosts.length > 0)
  const secure = options.certificates.map(file => ` crt ${file}`).join('')
  if (secure === '' && named.some(({ settings }) => settings.redirects)) {
    problems.push('without certificates nothing is redirected to HTTPS')
  }
  const parts = [
    `${(options.head ?? DEFAULT_HEAD).trimEnd()}\n`,
    ...(named.length > 0 ? [byHost('marathon_http_in', '*:80', named)] : []),
    ...(named.length > 0 && secure !== ''
      ? [byHost('marathon_https_in', `*:443 ssl${secure}`, named)]
      : []),
  ]
  // Ports of the virtual hosts get no second frontend: HAProxy would accept it, and split the connections between the two.
  const ofHosts = named.length === 0 ? [] : secure === '' ? [80] : [80, 443]
  for (const each of served) {
    const { address, port, hosts } = each.settings
    if (address !== '*' || !ofHosts.includes(port)) parts.push(frontend(each))
    else if (hosts.length === 0) problems.push(`${each.name}: virtual hosts have port ${port}`)
    parts.push(backend(each, secure !== ''))
    yield
  }
  return { text: parts.join('\n'), problems }
}

function* servedPorts(
  apps: readonly App[],
  { groups }: ProxyOptions,
  problems: string[],
): Steps<readonly Served[]> {
  const taken = new Map<string, string>()
  const served: Served[] = []
  for (const app of [...apps].sort((a, b) => (a.id < b.id ? -1 : 1))) {
    for (const [index, servicePort] of servicePorts(app).entries()) {
      if (!isInGroup(app, index, groups)) continue
      const settings = settingsOf(app, index, servicePort, problem => problems.push(problem))
      if (!settings) continue
      const at = `${settings.address}:${settings.port}`
      const owner = taken.get(at)
      if (owner !== undefined) {
        problems.push(`${app.id}: ${owner} has ${at} already`)
        continue
      }
      taken.set(at, app.id)
      const name = `${app.id.replace(/^\//, '').replace(/[^\w.-]/g, '_')}_${settings.port}`
      const isChecked = app.healthChecks.length > 0
      served.push({ name, settings, places: placesOf(app, index), isChecked })
      yield
    }
  }
  return served
}

const lines = (...all: readonly (string | false | undefined)[]): string =>
  `${all.filter(Boolean).join('\n  ')}\n`

function byHost(name: string, bind: string, served: readonly Served[]): string {
  // The longest path comes first, because it is the most specific.
  const length = ({ settings }: Served): number => settings.path?.length ?? 0
  const rules = [...served]
    .sort((a, b) => length(b) - length(a))
    .map(({ name: target, settings: { hosts, path } }) => {
      const of = `{ hdr(host),field(1,:) -i ${hosts.join(' ')} }`
      return `use_backend ${target} if ${of}${path === undefined ? '' : ` { path_beg ${path} }`}`
    })
  return lines(`frontend ${name}`, `bind ${bind}`, 'mode http', ...rules)
}

function frontend({ name, settings }: Served): string {
  const { address, port, certificate, bindOptions, mode } = settings
  const secure = certificate === undefined ? '' : ` ssl crt ${certificate}`
  const options = bindOptions === '' ? '' : ` ${bindOptions}`
  return lines(
    `frontend ${name}`,
    `bind ${address}:${port}${secure}${options}`,
    `mode ${mode}`,
    `default_backend ${name}`,
  )
}

function backend({ name, settings, places, isChecked }: Served, isSecure: boolean): string {
  const { mode, balance, hosts, isSticky, redirects, hasHsts } = settings
  const isHttp = mode === 'http'
  const servers = places.map(({ host, port }) => {
    const id = `${host.replace(/[^\w-]/g, '_')}_${port}`
    const at = host.includes(':') ? `[${host}]` : host
    const cookie = isHttp && isSticky ? ` cookie ${id}` : ''
    return `server ${id} ${at}:${port}${cookie}${isChecked ? ' check inter 2s fall 2' : ''}`
  })
  return lines(
    `backend ${name}`,
    `mode ${mode}`,
    `balance ${balance}`,
    isHttp && 'option forwardfor',
    isHttp && 'http-request set-header X-Forwarded-Port %[dst_port]',
    isHttp && 'http-request set-header X-Forwarded-Proto https if { ssl_fc }',
    isHttp && isSticky && 'cookie mesos_server insert indirect nocache',
    isHttp && hasHsts && 'http-response set-header Strict-Transport-Security max-age=15768000',
    redirects && isSecure && hosts.length > 0 && 'redirect scheme https code 301 if !{ ssl_fc }',
    ...servers,
  )
}
