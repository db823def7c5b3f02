// network/ports: finds containers that listen on TCP ports that they were not given. Such containers are killed, or only reported in the log.
//
// One read of the kernel's socket table serves all containers. The container that owns a socket is looked up once, when the socket is first
// seen.

import type { Clock } from '../../../actors/clock.ts'
import { messageOf } from '../../../base/errors.ts'
import type { Logger } from '../../../base/log.ts'
import { containsRanges, NO_RANGES, normalise, type Ranges } from '../../../resources/ranges.ts'
import type { SocketTable } from '../../machine/processes/sockets.ts'
import type { Limitation } from '../spec/usage.ts'
import type { Isolator } from './isolator.ts'
import { PeriodicCheck } from './periodic-check.ts'

export interface PortsIsolatorOptions {
  readonly sockets: SocketTable
  /** Ids of a container's processes. */
  readonly members: (containerId: string) => readonly number[] | Promise<readonly number[]>
  /** Ports to check; undefined: all. */
  readonly checked: Ranges | undefined
  /** `--enforce_container_ports`. */
  readonly enforces: boolean
  readonly intervalMs: number
  readonly clock: Pick<Clock, 'delay'>
  readonly log: Logger
}

const includes = (ranges: Ranges, port: number): boolean =>
  containsRanges(ranges, [{ begin: port, end: port }])

export function portsIsolator(options: PortsIsolatorOptions): Isolator {
  const { sockets, members, checked, enforces, intervalMs, clock, log } = options
  const allowed = new Map<string, Ranges>()
  const limitations = new Map<string, Limitation>()
  /** The container of each socket that has been seen, by inode; undefined: the socket belongs to no container. */
  let known = new Map<string, string | undefined>()

  const owners = async (requested: ReadonlySet<string>): Promise<Map<string, string>> => {
    const found = new Map<string, string>()
    for (const containerId of allowed.keys()) {
      for (const pid of await members(containerId)) {
        for (const inode of await sockets.of(pid))
          if (requested.has(inode)) found.set(inode, containerId)
      }
    }
    return found
  }

  const reportViolation = (containerId: string, ports: readonly number[]): void => {
    const list = [...ports].toSorted((a, b) => a - b).join(', ')
    const message = `Container is listening on unallocated port(s): ${list}`
    if (!enforces) return log.warn({ container_id: containerId }, message)
    const ranges = normalise(ports.map(port => ({ begin: port, end: port })))
    limitations.set(containerId, {
      reason: 'REASON_CONTAINER_LIMITATION',
      message,
      resources: [{ name: 'ports', type: 'RANGES', ranges: { range: [...ranges] } }],
    })
  }

  const check = async (): Promise<void> => {
    try {
      const listening = await sockets.listening()
      const fresh = new Set([...listening.keys()].filter(inode => !known.has(inode)))
      const found = fresh.size > 0 ? await owners(fresh) : new Map<string, string>()
      known = new Map(
        [...listening.keys()].map(inode => [inode, found.get(inode) ?? known.get(inode)]),
      )
      const unallocated = new Map<string, number[]>()
      for (const [inode, port] of listening) {
        const containerId = known.get(inode)
        const ports = containerId === undefined ? undefined : allowed.get(containerId)
        if (!ports || includes(ports, port) || (checked && !includes(checked, port))) continue
        unallocated.set(containerId!, [...(unallocated.get(containerId!) ?? []), port])
      }
      for (const [containerId, ports] of unallocated) reportViolation(containerId, ports)
    } catch (error) {
      log.warn({ error: messageOf(error) }, 'failed to check the ports of containers')
    }
  }

  const periodic = new PeriodicCheck(clock, intervalMs, check, () => allowed.size > 0)
  return {
    name: 'network/ports',
    prepare: ({ containerId, resources }) => {
      allowed.set(containerId, resources.ports ?? NO_RANGES)
      periodic.begin()
    },
    update: (containerId, { ports = NO_RANGES }) => {
      if (allowed.has(containerId)) allowed.set(containerId, ports)
    },
    limitation: containerId => limitations.get(containerId),
    cleanup: containerId => {
      allowed.delete(containerId)
      limitations.delete(containerId)
    },
  }
}
