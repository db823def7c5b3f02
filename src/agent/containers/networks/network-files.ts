// Texts of /etc/hosts and /etc/resolv.conf for a container with networks. Pure.

import { addressesIn, type PluginResult } from './result.ts'
import type { Dns } from '../spec/dns.ts'

/** The text of hosts(5). The hostname stands for the first IPv4 and the first IPv6 address; Mesos does so for IPv4. */
export function hostsText(hostname: string, results: readonly PluginResult[]): string {
  const addresses = results.flatMap(addressesIn)
  const own = [false, true].flatMap(
    isV6 => addresses.find(address => address.includes(':') === isV6) ?? [],
  )
  return [
    '127.0.0.1 localhost',
    '::1 localhost ip6-localhost ip6-loopback',
    ...own.map(address => `${address} ${hostname}`),
    '',
  ].join('\n')
}

/**
 * The text of resolv.conf(5). Undefined if no network names a server: the container then sees the host's file. The domain comes
 * from the last network that has one.
 */
export function resolvText(results: readonly PluginResult[]): string | undefined {
  const named = results.flatMap(({ dns }): Dns[] => (dns?.nameservers.length ? [dns] : []))
  if (named.length === 0) return undefined
  const domain = named.findLast(dns => (dns.domain ?? '') !== '')?.domain
  const [search, options] = [named.flatMap(dns => dns.search), named.flatMap(dns => dns.options)]
  return [
    ...(domain === undefined ? [] : [`domain ${domain}`]),
    ...(search.length > 0 ? [`search ${search.join(' ')}`] : []),
    ...(options.length > 0 ? [`options ${options.join(' ')}`] : []),
    ...named.flatMap(dns => dns.nameservers).map(server => `nameserver ${server}`),
    '',
  ].join('\n')
}
