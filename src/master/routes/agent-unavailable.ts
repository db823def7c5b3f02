// Error text for a request to an agent that is not connected.

import type { MasterContext } from '../state/context.ts'
import { hostOf } from '../views/member-rows.ts'

/** Includes the agent's address if it is still known. */
export function agentUnavailableMessage(
  { state, registryView }: MasterContext,
  id: string,
): string {
  const host = hostOf(state.agentInfo(id))
  const name = host ? `Agent ${host.hostname}:${host.port} (${id})` : `Agent '${id}'`
  if (state.agents.has(id)) return `${name} is not connected.`
  if (state.recoveredAgents.has(id)) {
    return `${name} has not reregistered since this master was elected.`
  }
  const sinceMs = registryView.unreachable.get(id)
  if (sinceMs !== undefined) {
    return `${name} is unreachable since ${new Date(sinceMs).toISOString().slice(0, 19)}Z.`
  }
  return `${name} is ${registryView.gone.has(id) ? 'gone' : 'not registered'}.`
}
