// The names under which browsers reach a server. If an attacker points their own host name at this server (DNS rebinding), the browser
// treats their page as same-origin. But the browser puts that name into the header `Host`, and no page can change this header.

import { validateIp } from '../../base/server-flags.ts'

/** Whether `host` is one of this server's own. `host` is a name or an IP address, with or without a port. */
export type IsOwnHost = (host: string) => boolean

const WILDCARD = '*'
const LOCAL = ['localhost', '.localhost']

/**
 * IP addresses and `localhost` are always accepted, because DNS rebinding cannot affect them. A name that begins with a dot stands for all names
 * that end with it.
 */
export function ownHosts(names: readonly string[]): IsOwnHost {
  const known = [...LOCAL, ...names].map(normalize)
  return host => {
    const name = nameIn(host)
    return (
      name.startsWith('[') ||
      validateIp(name) === undefined ||
      known.some(own => own === WILDCARD || own === name || (own[0] === '.' && name.endsWith(own)))
    )
  }
}

/** A host without its port, as it is compared. */
export const nameIn = (host: string): string => normalize(host.trim().replace(/:\d*$/, ''))

const normalize = (name: string): string => name.toLowerCase().replace(/\.$/, '')

/** Returns the problem with a list of names for `ownHosts`; undefined if it is valid. */
export function validateHosts(names: readonly string[]): string | undefined {
  const wrong = names.find(name => name !== WILDCARD && !/^\.?\w([\w.-]*\w)?$/.test(name))
  return wrong === undefined
    ? undefined
    : `'${wrong}' is not a host name; omit the scheme and the port`
}
