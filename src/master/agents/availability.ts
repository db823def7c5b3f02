// Whether an agent is in service: connected, and neither deactivated nor drained by an operator. Only then is it offered.

import { addressOf, parseAddress, type Pid } from '../../actors/pid.ts'
import type { AgentInfo, DrainConfig } from '../../messages/agent.ts'
import type { MachineID } from '../../messages/values.ts'
import type { MasterContext } from '../state/context.ts'
import { rescindInverseOffers } from '../offers/inverse-offers.ts'
import { rescindOffer } from '../offers/offers.ts'
import { machineAt } from '../registry/machines.ts'
import type { Deactivation } from '../registry/operations.ts'
import type { AgentRecord } from '../state/records.ts'

export const deactivationOf = ({ registryView }: MasterContext, id: string) =>
  registryView.deactivated.get(id)

/** Tells the allocator whether the agent is in service. If it is not, its open offers are rescinded. */
export function updateAvailability(m: MasterContext, agent: AgentRecord): void {
  m.state.changes.agent(agent.id)
  const why = whyNotInService(agent, deactivationOf(m, agent.id), m.state.whitelist)
  m.allocator.setAgentActive(agent.id, why === undefined, why)
  if (why === undefined) return m.allocateSoon()
  for (const offer of [...agent.offers.values()]) rescindOffer(m, offer)
  rescindInverseOffers(m, agent)
}

function whyNotInService(
  { connected, unfit, info }: AgentRecord,
  deactivation: Deactivation | undefined,
  whitelist: ReadonlySet<string> | undefined,
): string | undefined {
  if (!connected) return 'the agent is not connected'
  const { drain_info: drain } = deactivation ?? {}
  if (drain)
    return drain.state === 'DRAINED' ? 'the agent is drained' : 'the agent is being drained'
  if (deactivation) return 'the agent is deactivated'
  if (whitelist && !whitelist.has(info.hostname)) return 'the agent is not on the whitelist'
  return unfit === undefined ? undefined : `the agent cannot launch tasks: ${unfit}`
}

/** The drain configuration, as a field for a message to the agent; no field if the agent is not drained. */
export function drainOf(m: MasterContext, id: string): { readonly drain?: DrainConfig } {
  const drain = deactivationOf(m, id)?.drain_info
  return drain ? { drain: drain.config } : {}
}

/** The agent's machine. A maintenance schedule may name the machine by host name or by IP address. */
export function machineOf({ hostname }: AgentInfo, agent: Pid): MachineID {
  return { hostname, ip: parseAddress(addressOf(agent))?.host ?? '' }
}

/** Refusal of an agent whose machine an operator declared DOWN. */
export const MACHINE_IS_DOWN = 'Machine is `DOWN`'

export function isOnDownMachine(m: MasterContext, info: AgentInfo, agent: Pid): boolean {
  return machineAt(m.registryView.machines.byKey, machineOf(info, agent))?.mode === 'DOWN'
}
