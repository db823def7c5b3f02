// Renders the HAProxy configuration. The same apps give the same text, so that HAProxy is not
// reloaded needlessly.

import type { Steps } from '../../base/steps.ts'
import { type App, serverAddresses } from './apps.ts'
import { type Route, routesOf } from './routes.ts'

export interface ProxyOptions {
  /** Replaces `DEFAULT_HEAD`. */
  readonly head?: string | undefined
  /** Lines for the `global` section of `DEFAULT_HEAD` that make HAProxy drop root privileges. */
  readonly account?: readonly string[] | undefined
  readonly groups: readonly string[]
  /** Files with certificates for port 443. */
  readonly certificates: readonly string[]
}

export interface ProxyText {
  readonly text: string
  /** Warnings about app settings that could not be applied. */
  readonly problems: readonly string[]
}

/**
 * `redispatch` retries a refused connection on another instance. The statistics listener makes the
 * configuration valid without any app. Without `no strict-limits`, HAProxy does not start if its
 * file limit is below twice `maxconn`.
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

/** HAProxy refuses a line of more than 64 words. */
const MAX_HOSTS_PER_RULE = 40

/** Builds the configuration in steps. Apps keep the ports and hosts that they have in `previous`. */
export function* proxyText(
  apps: readonly App[],
  { groups, certificates, account = [], head: given }: ProxyOptions,
  previous = '',
): Steps<ProxyText> {
  const problems: string[] = []
  const report = (problem: string): void => void problems.push(problem)
  const head = given ?? DEFAULT_HEAD.replace('global\n', lines('global', ...account))
  const secure = certificates.map(file => ` crt ${file}`).join('')
  const virtualHostPorts = secure === '' ? [80] : [80, 443]
  const routes = yield* routesOf(apps, { groups, head, virtualHostPorts, previous }, report)
  const named = routes.filter(({ hosts }) => hosts.length > 0)
  if (secure === '' && named.some(({ settings }) => settings.redirects)) {
    report('REDIRECT_TO_HTTPS labels are ignored, because no certificate is configured')
  }
  const parts = [
    `${head.trimEnd()}\n`,
    ...(named.length > 0 ? [byHost('marathon_http_in', '*:80', named)] : []),
    ...(named.length > 0 && secure !== ''
      ? [byHost('marathon_https_in', `*:443 ssl${secure}`, named)]
      : []),
  ]
  for (const route of routes) {
    if (route.isBound) parts.push(frontend(route))
    parts.push(backend(route, secure !== '', report))
    yield
  }
  return { text: parts.join('\n'), problems }
}

const lines = (...all: readonly (string | false | undefined)[]): string =>
  `${all.filter(Boolean).join('\n  ')}\n`

function byHost(name: string, bind: string, routes: readonly Route[]): string {
  // The longest path comes first, because it is the most specific.
  const length = ({ settings }: Route): number => settings.path?.length ?? 0
  const rules: string[] = []
  for (const route of routes.toSorted((a, b) => length(b) - length(a))) {
    const { path } = route.settings
    const below = path === undefined ? '' : ` { path_beg ${path} }`
    for (let at = 0; at < route.hosts.length; at += MAX_HOSTS_PER_RULE) {
      const hosts = route.hosts.slice(at, at + MAX_HOSTS_PER_RULE).join(' ')
      rules.push(`use_backend ${route.name} if { hdr(host),field(1,:) -i ${hosts} }${below}`)
    }
  }
  return lines(`frontend ${name}`, `bind ${bind}`, 'mode http', ...rules)
}

function frontend({ name, settings }: Route): string {
  const { address, port, certificate, bindOptions, mode } = settings
  const secure = certificate === undefined ? '' : ` ssl crt ${certificate}`
  const options = bindOptions === '' ? '' : ` ${bindOptions}`
  return lines(
    // HAProxy 3.3 refuses a frontend with the name of a backend.
    `frontend ${name}_in`,
    `bind ${address}:${port}${secure}${options}`,
    `mode ${mode}`,
    `default_backend ${name}`,
  )
}

function backend(
  { name, app, index, settings, hosts }: Route,
  isSecure: boolean,
  report: (problem: string) => void,
): string {
  const { mode, balance, isSticky, redirects, hasHsts } = settings
  const isHttp = mode === 'http'
  const check = app.healthChecks.length > 0 ? ' check inter 2s fall 2' : ''
  // HAProxy 3.3 refuses two servers of one name.
  const servers = new Map<string, string>()
  for (const { host, port } of serverAddresses(app, index)) {
    if (!/^[\w.:-]+$/.test(host)) {
      report(`${app.id}: ${JSON.stringify(host)} is not a host name`)
      continue
    }
    const id = `${host.replace(/[^\w-]/g, '_')}_${port}`
    const at = host.includes(':') ? `[${host}]` : host
    const cookie = isHttp && isSticky ? ` cookie ${id}` : ''
    servers.set(id, `server ${id} ${at}:${port}${cookie}${check}`)
  }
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
    ...servers.values(),
  )
}
