// The capabilities that an agent names when it registers.

import type { AgentCapability } from '../../messages/agent.ts'
import {
  ANY_CNI_NETWORK,
  CONTAINER_ISOLATORS,
  type ContainerSupport,
  cniNetwork,
  DEFAULT_CONTAINER,
} from '../../messages/container-support.ts'
import type { ContainerInfo } from '../../messages/container.ts'
import type { Isolation } from '../containers/spec/isolation.ts'

/**
 * MULTI_ROLE: the tasks of one framework may be allocated to several roles; the agent reads roles from the resources only.
 * HIERARCHICAL_ROLE: the agent makes no paths from roles. RESERVATION_REFINEMENT: the agent keeps reservations as they come. RESIZE_VOLUME,
 * AGENT_OPERATION_FEEDBACK: the agent performs operations, and says what became of them. AGENT_DRAINING: the agent ends its tasks when an
 * operator drains it.
 *
 * Mesos' other capability, RESOURCE_PROVIDER, must not be named: a master acts on it, and this agent does not have it.
 */
const ALWAYS: readonly AgentCapability[] = [
  'MULTI_ROLE',
  'HIERARCHICAL_ROLE',
  'RESERVATION_REFINEMENT',
  'RESIZE_VOLUME',
  'AGENT_OPERATION_FEEDBACK',
  'AGENT_DRAINING',
]

/** TASK_RESOURCE_LIMITS is named if the agent enforces both cpu and memory limits. */
export function agentCapabilities(isolation: Isolation): readonly AgentCapability[] {
  const keepsLimits = isolation.has('cgroups/cpu') && isolation.has('cgroups/mem')
  return keepsLimits ? [...ALWAYS, 'TASK_RESOURCE_LIMITS'] : ALWAYS
}

interface ContainerOptions {
  readonly containerizers?: ReadonlySet<string>
  readonly isolation: Isolation
  readonly defaultContainer?: ContainerInfo
}

/** What the agent can run. Undefined for a simulated agent, which names no containerizers. */
export function containerSupport(
  { containerizers, isolation, defaultContainer }: ContainerOptions,
  networks: readonly string[] | undefined,
): ContainerSupport | undefined {
  if (!containerizers) return undefined
  return [
    ...[...containerizers].toSorted(),
    ...CONTAINER_ISOLATORS.filter(name => isolation.has(name)),
    ...(isolation.has('network/cni') ? (networks?.map(cniNetwork) ?? [ANY_CNI_NETWORK]) : []),
    ...(defaultContainer ? [DEFAULT_CONTAINER] : []),
  ]
}
