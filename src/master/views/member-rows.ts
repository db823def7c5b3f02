// Agents and frameworks as rows of lists.

import type { AgentInfo } from '../../messages/agent.ts'
import type {
  AgentState,
  FrameworkState,
  ListedAgent,
  ListedAmounts,
  ListedFramework,
} from '../../messages/list.ts'
import { stateAttributes } from '../../resources/format.ts'
import { Resources } from '../../resources/resources.ts'
import type { AgentRecord, FrameworkRecord } from '../state/records.ts'
import type { Deactivation } from '../registry/operations.ts'
import { DEFAULT_PORT, seconds } from './agents.ts'
import { NO_AMOUNTS, ownAmounts, Sums } from './sums.ts'

export interface Host {
  readonly hostname: string
  readonly port: number
}

/** Sums over all that runs on an agent, or belongs to a framework. */
export class Held {
  /** Number of tasks that have not ended. */
  tasks = 0
  readonly used = new Sums()
  readonly offered = new Sums()
}

export function hostOf(info: AgentInfo): Host
export function hostOf(info: AgentInfo | undefined): Host | undefined
export function hostOf(info: AgentInfo | undefined): Host | undefined {
  return info && { hostname: info.hostname, port: info.port ?? DEFAULT_PORT }
}

export function agentRow(
  agent: AgentRecord,
  deactivation: Deactivation | undefined,
  resources: ListedAmounts,
  { tasks, used, offered }: Held,
): ListedAgent {
  const { id, info, unfit, registeredAtMs, reregisteredAtMs } = agent
  return {
    id,
    ...hostOf(info),
    state: stateOf(agent, deactivation),
    ...(unfit !== undefined && { unfit }),
    tasks,
    resources,
    used_resources: used.amounts,
    offered_resources: offered.amounts,
    attributes: stateAttributes(info.attributes),
    registered_time: seconds(registeredAtMs),
    ...(reregisteredAtMs !== undefined && { reregistered_time: seconds(reregisteredAtMs) }),
  }
}

function stateOf(
  { connected, unfit }: AgentRecord,
  deactivation: Deactivation | undefined,
): AgentState {
  if (deactivation?.drain_info?.state === 'DRAINED') return 'drained'
  if (deactivation?.drain_info) return 'draining'
  if (deactivation) return 'deactivated'
  if (!connected) return 'disconnected'
  return unfit === undefined ? 'active' : 'unfit'
}

/** An agent that this master has no connection with. `info`: undefined if only the id is known. */
export function absentAgentRow(
  state: AgentState,
  id: string,
  info: AgentInfo | undefined,
  sinceMs?: number,
): ListedAgent {
  return {
    id,
    hostname: '',
    ...hostOf(info),
    state,
    tasks: 0,
    resources: ownAmounts(Resources.of(info?.resources)),
    used_resources: NO_AMOUNTS,
    offered_resources: NO_AMOUNTS,
    attributes: stateAttributes(info?.attributes),
    ...(sinceMs !== undefined && { since: seconds(sinceMs) }),
  }
}

export function frameworkRow(
  framework: FrameworkRecord,
  { tasks, used, offered }: Held,
): ListedFramework {
  const { id, info, registeredAtMs, reregisteredAtMs, unregisteredAtMs } = framework
  return {
    id,
    name: info.name,
    state: stateOfFramework(framework),
    hostname: info.hostname ?? '',
    webui_url: info.webui_url ?? '',
    user: info.user,
    principal: info.principal ?? '',
    roles: [...framework.roles],
    tasks,
    used_resources: used.amounts,
    offered_resources: offered.amounts,
    failover_timeout: info.failover_timeout ?? 0,
    registered_time: seconds(registeredAtMs),
    ...(reregisteredAtMs !== undefined && { reregistered_time: seconds(reregisteredAtMs) }),
    ...(unregisteredAtMs !== undefined && { unregistered_time: seconds(unregisteredAtMs) }),
  }
}

function stateOfFramework(framework: FrameworkRecord): FrameworkState {
  if (framework.unregisteredAtMs !== undefined) return 'completed'
  if (framework.recovered) return 'recovered'
  return framework.connected ? 'active' : 'disconnected'
}
