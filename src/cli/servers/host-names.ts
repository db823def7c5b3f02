// The names under which browsers may reach a server of this machine.

import { readFileSync } from 'node:fs'
import { hostname } from 'node:os'

const HOSTS = '/etc/hosts'

interface NameFlags {
  readonly hostname: string | undefined
  readonly allowed_hosts: readonly string[] | undefined
}

/** The names in the flags, the name of this machine, and its aliases in /etc/hosts, such as its fully qualified name. */
export function allowedHostNames({
  hostname: given,
  allowed_hosts = [],
}: NameFlags): readonly string[] {
  let hosts = ''
  try {
    hosts = readFileSync(HOSTS, 'utf8')
  } catch {
    // Not every system has the file.
  }
  return [
    ...(given === undefined ? [] : [given]),
    ...hostAliases(hostname(), hosts),
    ...allowed_hosts,
  ]
}

/** `name`, and all names that share a line with it in a hosts file. */
export function hostAliases(name: string, hosts: string): readonly string[] {
  const lines = hosts.split('\n').map(line => line.replace(/#.*/, '').trim().split(/\s+/).slice(1))
  return [...new Set([name, ...lines.filter(names => names.includes(name)).flat()])]
}
