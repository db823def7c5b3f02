// The ports of the machine on which a task is going to listen. Pure.

import type { TaskInfo } from '../../../messages/task.ts'
import { containsRanges } from '../../../resources/ranges.ts'
import { Resources } from '../../../resources/resources.ts'
import type { HostPort } from '../../machine/processes/sockets.ts'

type PortsOfTask = Pick<
  TaskInfo,
  'resources' | 'discovery' | 'container' | 'check' | 'health_check'
>

/**
 * The ports among a task's resources that its discovery info, port mappings or checks name. Other
 * ports are left out: some frameworks take all offered ports, or account for a daemon's port.
 */
export function declaredPorts(task: PortsOfTask): HostPort[] {
  const { discovery, container, check, health_check: health } = task
  const mappings = [container?.docker, ...(container?.network_infos ?? [])].flatMap(
    network => network?.port_mappings ?? [],
  )
  const named = [
    ...mappings.map(({ host_port, protocol = 'tcp' }) => ({ number: host_port, protocol })),
    ...(isOnHostNetwork(task) ? (discovery?.ports?.ports ?? []) : []),
    ...(isOnHostNetwork(task) ? [check?.http, check?.tcp, health?.http, health?.tcp] : []).flatMap(
      probe => (probe ? [{ number: probe.port, protocol: 'tcp' }] : []),
    ),
  ]
  if (named.length === 0) return []
  const allocated = Resources.of(task.resources).ports()
  return named
    .filter(({ number }) => containsRanges(allocated, [{ begin: number, end: number }]))
    .flatMap(({ number, protocol }) =>
      protocolsIn(protocol).map(each => ({ number, protocol: each })),
    )
}

/** Discovery info has free text here, such as `http`. What names neither protocol stands for both. */
function protocolsIn(text = ''): HostPort['protocol'][] {
  const both = ['tcp', 'udp'] as const
  const named = both.filter(protocol => text.toLowerCase().includes(protocol))
  return named.length > 0 ? named : [...both]
}

export function isOnHostNetwork({ container }: Pick<TaskInfo, 'container'>): boolean {
  if (container?.type === 'DOCKER') return (container.docker?.network ?? 'HOST') === 'HOST'
  return !container?.network_infos?.some(({ name }) => name !== undefined)
}
