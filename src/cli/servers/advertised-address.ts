// Whether other machines find a server at the address that it advertises.

import type { NetworkInterfaceInfo } from 'node:os'

/** The address that stands for all addresses of a machine. */
export const ANY = '0.0.0.0'

export interface AddressSettings {
  readonly advertise_ip: string | undefined
  readonly listen: string
  readonly advertise: string
}

/**
 * Many systems map the machine's own name to 127.0.1.1 in /etc/hosts. A server that takes its address from that name then
 * advertises a loopback address. Returns a warning that names a better address, if the machine has one. An address that the
 * operator gave is never questioned.
 */
export function loopbackWarning(
  { advertise_ip, listen, advertise }: AddressSettings,
  interfaces: NodeJS.Dict<NetworkInterfaceInfo[]>,
): string | undefined {
  const isGuessed = advertise_ip === undefined && listen === ANY
  if (!isGuessed || !advertise.startsWith('127.')) return undefined
  const better = Object.entries(interfaces).flatMap(([name, infos = []]) =>
    infos
      .filter(({ family, internal }) => family === 'IPv4' && !internal)
      .map(({ address }) => ({ name, address })),
  )[0]
  if (!better) return undefined
  return (
    `this machine's host name resolves to ${advertise}, which other machines cannot reach: ` +
    `unless the whole cluster runs on this machine, set --advertise_ip (${better.name} has ${better.address})`
  )
}
