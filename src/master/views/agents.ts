// Serializes agents for the unversioned endpoints (`/state`, `/slaves`) and the v1 API.

import { MESOS_VERSION } from '../../base/version.ts'
import type { AgentInfo } from '../../messages/agent.ts'
import type { Resource } from '../../messages/resource.ts'
import { stateAttributes, stateReservations, stateResources } from '../../resources/format.ts'
import { toBothForms } from '../../resources/reservations.ts'
import { Resources } from '../../resources/resources.ts'
import type { MasterContext } from '../state/context.ts'
import type { AgentRecord, ExecutorRecord, OfferRecord } from '../state/records.ts'

export const DEFAULT_PORT = 5051

export const seconds = (ms: number): number => ms / 1000
/** `TimeInfo` of the v1 API. */
export const timeInfo = (ms: number) => ({ nanoseconds: Math.round(ms) * 1_000_000 })

/** Executors by agent. Computed once for each answer, because there may be many agents and frameworks. */
type ExecutorsByAgent = ReadonlyMap<string, readonly ExecutorRecord[]>

export function executorsByAgent(m: MasterContext): ExecutorsByAgent {
  const byAgent = new Map<string, ExecutorRecord[]>()
  for (const framework of m.state.frameworks.values()) {
    for (const [agentId, executors] of framework.executors) {
      const list = byAgent.get(agentId) ?? []
      list.push(...executors.values())
      byAgent.set(agentId, list)
    }
  }
  return byAgent
}

/** The executors on one agent. */
function executorsOn(m: MasterContext, agentId: string): ExecutorRecord[] {
  return [...m.state.frameworks.values()].flatMap(({ executors }) => [
    ...(executors.get(agentId)?.values() ?? []),
  ])
}

/** An agent with what runs there. */
export interface AgentView {
  readonly agent: AgentRecord
  /** The tasks and executors that hold resources of the agent. */
  readonly holders: readonly { readonly role: string; readonly resources: Resources }[]
  readonly deactivation: ReturnType<MasterContext['registryView']['deactivated']['get']>
}

export function agentView(
  m: MasterContext,
  agent: AgentRecord,
  executors: readonly ExecutorRecord[] = executorsOn(m, agent.id),
): AgentView {
  const holders: AgentView['holders'][number][] = []
  for (const tasks of agent.tasks.values()) {
    for (const task of tasks.values()) if (task.holdsResources) holders.push(task)
  }
  holders.push(...executors)
  return { agent, holders, deactivation: m.registryView.deactivated.get(agent.id) }
}

/** Appends all values that the encodings below depend on, so that `EncodingCache` can detect changes. */
export function addAgentSources(
  m: MasterContext,
  agent: AgentRecord,
  executors: readonly ExecutorRecord[],
  to: unknown[],
): void {
  const { info, pid, version, capabilities, total, connected, reregisteredAtMs, unfit } = agent
  to.push(info, pid, version, capabilities, total, connected, reregisteredAtMs, unfit)
  to.push(m.registryView.deactivated.get(agent.id))
  for (const offer of agent.offers.values()) to.push(offer)
  for (const tasks of agent.tasks.values()) {
    for (const task of tasks.values()) if (task.holdsResources) to.push(task)
  }
  for (const executor of executors) to.push(executor)
}

/** Resources in use on an agent, allocated to the roles that they were offered for. */
const used = ({ holders }: AgentView): Resources =>
  Resources.sum(holders.map(({ role, resources }) => resources.allocate(role)))

/** Resources in offers, allocated to their roles. A framework may hold thousands of offers, and has few roles. */
export function offered(offers: Iterable<OfferRecord>): Resources {
  const byRole = new Map<string, Resources[]>()
  for (const { resources, role } of offers) {
    const some = byRole.get(role)
    if (some) some.push(resources)
    else byRole.set(role, [resources])
  }
  return Resources.sum(Array.from(byRole, ([role, some]) => Resources.sum(some).allocate(role)))
}

const isActive = ({ agent, deactivation }: AgentView): boolean =>
  agent.connected && !deactivation && agent.unfit === undefined

/** As in `/state`. */
export function agentJson(view: AgentView): object {
  const { agent, deactivation } = view
  const { drain_info: drain, since_ms: since } = deactivation ?? {}
  const total = stateResources(agent.total)
  const reserved = stateReservations(agent.total)
  const isReserved = Object.keys(reserved).length > 0
  return {
    id: agent.id,
    hostname: agent.info.hostname,
    port: agent.info.port ?? DEFAULT_PORT,
    attributes: stateAttributes(agent.info.attributes ?? []),
    pid: agent.pid,
    registered_time: seconds(agent.registeredAtMs),
    ...(agent.reregisteredAtMs !== undefined && {
      reregistered_time: seconds(agent.reregisteredAtMs),
    }),
    resources: total,
    used_resources: stateResources(used(view)),
    offered_resources: stateResources(offered(agent.offers.values())),
    reserved_resources: reserved,
    unreserved_resources: isReserved ? stateResources(agent.total.unreserved()) : total,
    active: isActive(view),
    deactivated: deactivation !== undefined,
    ...(agent.unfit !== undefined && { unfit: agent.unfit }),
    version: MESOS_VERSION,
    git_tag: `mesos-ts-${agent.version}`,
    capabilities: agent.capabilities.map(c => c.type),
    ...(drain && { drain_info: drain }),
    ...(since !== undefined && { estimated_drain_start_time_seconds: seconds(since) }),
  }
}

/** As in `/slaves`, where resources are also listed in full, as v1 objects. */
export function agentDetailsJson(view: AgentView): object {
  const { total, offers } = view.agent
  const byRole = [...total.reservations()].map(([role, part]) => [role, inFull(part)])
  const inUse = used(view)
  return {
    ...agentJson(view),
    reserved_resources_full: Object.fromEntries(byRole),
    unreserved_resources_full: inFull(total.unreserved()),
    used_resources_full: inFull(inUse),
    offered_resources_full: inFull(offered(offers.values())),
    reserved_resources_allocated: stateReservations(inUse.unallocate()),
    unreserved_resources_allocated: stateResources(inUse.unreserved()),
  }
}

export const inFull = (resources: Resources): Resource[] => resources.list().map(toBothForms)

/** An agent's description in the master's answers. Mesos adds to it whether the agent keeps checkpoints; here every agent does. */
export const infoEntryOf = (info: AgentInfo) => ({ ...info, checkpoint: true })

/** As `GetAgents.Agent` of the v1 API. */
export function agentEntryOf(view: AgentView): object {
  const { agent, deactivation } = view
  const { drain_info: drain, since_ms: since } = deactivation ?? {}
  const { reregisteredAtMs } = agent
  return {
    agent_info: infoEntryOf(agent.info),
    active: isActive(view),
    deactivated: deactivation !== undefined,
    version: MESOS_VERSION,
    pid: agent.pid,
    registered_time: timeInfo(agent.registeredAtMs),
    ...(reregisteredAtMs !== undefined && { reregistered_time: timeInfo(reregisteredAtMs) }),
    total_resources: inFull(agent.total),
    allocated_resources: inFull(used(view)),
    offered_resources: inFull(offered(agent.offers.values())),
    capabilities: agent.capabilities,
    ...(drain && { drain_info: drain }),
    ...(since !== undefined && { estimated_drain_start_time: timeInfo(since) }),
  }
}

/** An agent that has not come back since this master was elected, as in `/state`. */
export function recoveredAgentJson(id: string, info: AgentInfo): object {
  return {
    id,
    hostname: info.hostname,
    port: info.port ?? DEFAULT_PORT,
    attributes: stateAttributes(info.attributes ?? []),
    resources: stateResources(Resources.of(info.resources)),
  }
}
