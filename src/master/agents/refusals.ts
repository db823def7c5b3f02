// Reasons for refusing an agent's registration.

import type { Pid } from '../../actors/pid.ts'
import type { AgentInfo } from '../../messages/agent.ts'
import { whyTooLarge } from '../../messages/size.ts'
import type { MasterContext } from '../state/context.ts'
import { isOnDownMachine, MACHINE_IS_DOWN } from './availability.ts'

export function validateAgent(m: MasterContext, info: AgentInfo, from: Pid): string | undefined {
  return isOnDownMachine(m, info, from) ? MACHINE_IS_DOWN : validateAgentInfo(m, info)
}

/** Checks that apply to both registration and reregistration. */
export function validateAgentInfo(m: MasterContext, info: AgentInfo): string | undefined {
  if (m.config.requiresDomain && !info.domain) {
    return 'this master accepts only agents with a domain (--require_agent_domain): start the agent with --domain'
  }
  return validateSize(info)
}

function validateSize(info: AgentInfo): string | undefined {
  const tooLarge = whyTooLarge('agent', info)
  return tooLarge && `Agent ${tooLarge}: give it fewer attributes or resources`
}

export function refuseAgent(m: MasterContext, from: Pid, message: string, id?: string): void {
  m.log.warn({ agent_id: id, pid: from, reason: message }, 'agent refused, shutting it down')
  m.sendToAgent(from, 'shutdown', { message })
}
