// An app's load balancer settings: the most common labels of Marathon-lb.

import type { App } from './apps.ts'

export interface PortSettings {
  readonly mode: 'http' | 'tcp'
  readonly port: number
  readonly address: string
  /** Whether a label chooses the port or the address. */
  readonly isExplicit: boolean
  readonly bindOptions: string
  readonly certificate: string | undefined
  readonly balance: string
  readonly hosts: readonly string[]
  readonly path: string | undefined
  readonly isSticky: boolean
  readonly redirects: boolean
  readonly hasHsts: boolean
}

/** The allowed form of each label. Values go into the configuration verbatim, so each must be validated, and must not contain a line break. */
const LABEL_PATTERNS = {
  MODE: /^(http|tcp)$/,
  PORT: /^[1-9]\d{0,4}$/,
  BIND_ADDR: /^[\w.:*-]+$/,
  BIND_OPTIONS: /^[\w !+,./:@=-]*$/,
  SSL_CERT: /^[\w./-]+$/,
  BALANCE: /^[a-z]+(\([\w-]+\)| [\w-]+)?$/,
  // A word that begins with '-' would be a flag of the ACL.
  VHOST: /^[\w.][\w.-]*(\s*,\s*[\w.][\w.-]*)*$/,
  PATH: /^\/[\w./~%-]*$/,
  STICKY: /^(true|false)$/i,
  REDIRECT_TO_HTTPS: /^(true|false)$/i,
  USE_HSTS: /^(true|false)$/i,
  ENABLED: /^(true|false)$/i,
} as const
type Label = keyof typeof LABEL_PATTERNS

/**
 * Undefined if the port is not served. Invalid labels are passed to `report`, and count as absent.
 */
export function settingsOf(
  app: App,
  index: number,
  servicePort: number,
  report: (problem: string) => void,
): PortSettings | undefined {
  const read = (label: Label): string | undefined => {
    const name = `HAPROXY_${index}_${label}`
    const value = app.labels[name]?.trim()
    if (value === undefined || LABEL_PATTERNS[label].test(value)) return value
    report(`${app.id}: label ${name} has an invalid value and is ignored`)
    return undefined
  }
  const isTrue = (label: Label): boolean => read(label)?.toLowerCase() === 'true'
  const [givenPort, address] = [read('PORT'), read('BIND_ADDR')]
  const port = Number(givenPort ?? servicePort)
  if (read('ENABLED')?.toLowerCase() === 'false' || port === 0 || port > 65_535) return undefined
  const hosts = (read('VHOST') ?? '').split(',').map(host => host.trim().toLowerCase())
  const named = hosts.filter(host => host !== '')
  return {
    mode: named.length > 0 || read('MODE') === 'http' ? 'http' : 'tcp',
    port,
    address: address ?? '*',
    isExplicit: (givenPort ?? address) !== undefined,
    bindOptions: read('BIND_OPTIONS') ?? '',
    certificate: read('SSL_CERT'),
    balance: read('BALANCE') ?? 'roundrobin',
    hosts: named,
    path: read('PATH'),
    isSticky: isTrue('STICKY'),
    redirects: isTrue('REDIRECT_TO_HTTPS'),
    hasHsts: isTrue('USE_HSTS'),
  }
}

/** Whether a load balancer of these groups serves the port. `*` stands for all groups, and for apps without one. */
export function isInGroup({ labels }: App, index: number, groups: readonly string[]): boolean {
  if (groups.includes('*')) return true
  const own = labels[`HAPROXY_${index}_GROUP`] ?? labels['HAPROXY_GROUP'] ?? ''
  return own.split(',').some(group => groups.includes(group.trim()))
}
