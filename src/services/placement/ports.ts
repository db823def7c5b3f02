// Assigns the ports of an instance.

import type { Random } from '../../base/random.ts'
import type { Resource } from '../../messages/resource.ts'
import { formatRanges } from '../../resources/format.ts'
import {
  containsRanges,
  countRanges,
  NO_RANGES,
  normalise,
  type Ranges,
  subtractRanges,
} from '../../resources/ranges.ts'
import { Resources } from '../../resources/resources.ts'
import { type App, isOnHost, type Protocol } from '../model/app.ts'

/** A port as the app defines it. `host`: a fixed port of the machine, any (0), or none. */
interface PortRequest {
  readonly host: number | undefined
  /** Absent on the network of the machine, where the container's port is the host port. */
  readonly container?: number
  /** The port number in the definition: `PORT_8080` holds the assigned one. */
  readonly declared: number
  readonly protocol: Protocol
  readonly name?: string | undefined
  readonly labels: Readonly<Record<string, string>>
  readonly networkNames: readonly string[]
}

export interface Port extends PortRequest {
  /**
   * The port at which clients reach the instance: the host port or, if there is none, the port in
   * the container's network.
   */
  readonly number: number
  /** The port as the instance itself sees it. */
  readonly inside: number
}

function portRequests(app: App): readonly PortRequest[] {
  if (isOnHost(app)) {
    return (app.portDefinitions ?? []).map(({ port, ...rest }) => ({
      ...rest,
      host: app.requirePorts ? port : 0,
      declared: port,
      networkNames: [],
    }))
  }
  return (app.container?.portMappings ?? []).map(({ containerPort, hostPort, ...rest }) => ({
    ...rest,
    host: hostPort,
    container: containerPort,
    declared: containerPort,
  }))
}

/**
 * Chooses ports out of `free`. Ports that are not fixed are taken in sequence from a random start,
 * so that a port is seldom used again soon after the end of an instance whose clients may still be
 * calling. An instance that comes back to its volumes gets the ports that are `reserved` for it.
 * Returns a string with the reason if the ports are not available.
 */
export function choosePorts(
  app: App,
  free: Ranges,
  random: Random,
  reserved: Ranges = NO_RANGES,
): readonly Port[] | string {
  const requested = portRequests(app)
  const fixed = rangesOf(requested.map(({ host }) => host || undefined))
  if (!containsRanges(free, fixed)) {
    const missing = subtractRanges(fixed, free)
    return `needs the ports ${formatRanges(missing)}, this offer has ${formatRanges(free)}`
  }
  const needed = requested.filter(({ host }) => host === 0).length
  const own = subtractRanges(reserved, fixed)
  const others = needed > 0 && countRanges(own) >= needed ? own : subtractRanges(free, fixed)
  const count = countRanges(others)
  if (count < needed) {
    return `needs ${needed} ${needed === 1 ? 'port' : 'ports'}, this offer has ${count}`
  }
  let next = needed === 0 || others === own ? 0 : random.integer(count)
  return requested.map(port => {
    const host = port.host === 0 ? nthPort(others, next++ % count) : port.host
    const listenPort = port.container || (host ?? 0)
    return { ...port, host, inside: listenPort, number: host ?? listenPort }
  })
}

/** The part of an offer's ports that has these numbers. */
export function portsIn(resources: Resources, ports: readonly Port[]): Resources {
  const requested = rangesOf(ports.map(({ host }) => host))
  if (requested.length === 0) return Resources.empty
  const parts = resources.filter(({ name }) => name === 'ports').list()
  return Resources.of(
    parts.map((part): Resource => {
      const range = part.ranges?.range ?? []
      const common = subtractRanges(range, subtractRanges(range, requested))
      return { ...part, ranges: { range: [...common] } }
    }),
  )
}

/** A port that is mapped for tcp and again for udp is one resource. */
const rangesOf = (ports: readonly (number | undefined)[]): Ranges =>
  normalise(ports.flatMap(port => (port === undefined ? [] : [{ begin: port, end: port }])))

function nthPort(ranges: Ranges, index: number): number {
  let left = index
  for (const { begin, end } of ranges) {
    if (left <= end - begin) return begin + left
    left -= end - begin + 1
  }
  throw new RangeError(`there is no port ${index} in ${formatRanges(ranges)}`)
}
