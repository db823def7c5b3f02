// Extracts addresses from the master's events. Only IP addresses are used: resolving host names would make this process wait for another DNS server.

import { type Address, addressOf, parseAddress, parsePid } from '../../actors/pid.ts'
import { validateIp } from '../../base/server-flags.ts'
import type { AgentEntry, FrameworkInfo } from './master-events.ts'

export interface Endpoint {
  readonly ip: string
  /** 0 if unknown. */
  readonly port: number
}

/** Undefined unless the host is an IPv4 address. */
export function endpointOf(address: Address): Endpoint | undefined {
  const parsed = parseAddress(address)
  return parsed && validateIp(parsed.host) === undefined
    ? { ip: parsed.host, port: parsed.port }
    : undefined
}

export function agentEndpoint({ agent_info: info, pid = '' }: AgentEntry): Endpoint | undefined {
  const parsed = parsePid(pid)
  return endpointOf(parsed ? addressOf(parsed) : `${info.hostname}:0`)
}

/** A framework's address is that of its web UI, or else its host name. */
export function frameworkEndpoint({
  webui_url: page,
  hostname,
}: FrameworkInfo): Endpoint | undefined {
  const authority = /^https?:\/\/([^/?#]+)/.exec(page ?? '')?.[1] ?? ''
  return endpointOf(authority) ?? endpointOf(`${authority}:80`) ?? endpointOf(`${hostname}:0`)
}
