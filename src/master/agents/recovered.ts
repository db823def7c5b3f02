// Agents that a new master recovered from the registry, and that have not reregistered yet.

import { UserError } from '../../base/errors.ts'
import type { AgentInfo } from '../../messages/agent.ts'
import type { MasterContext } from '../state/context.ts'
import { EXPECTED_AGENTS_MS } from '../constants.ts'

/** Quota is applied in full once at most this fraction of the expected agents is missing. */
const MAX_MISSING_FRACTION = 0.2

/** A new master expects the agents of the registry. Most of them are back within seconds. */
export function expectAgents(m: MasterContext): void {
  const { changes, recoveredAgents } = m.state
  // Lists that were built before the registry was read lack its entries. Ending change tracking forces a rebuild.
  changes.stop()
  if (recoveredAgents.size === 0) return
  m.state.agentsExpected = recoveredAgents.size
  m.allocator.setIncomplete(true)
  m.delay(EXPECTED_AGENTS_MS, () => stopExpecting(m))
  m.delay(m.config.agentReregisterTimeoutMs, () => expireRecovered(m))
}

/** Called when an expected agent is back, with its tasks, or will not come back. */
export function countExpected(m: MasterContext): void {
  const { agentsExpected, recoveredAgents } = m.state
  if (recoveredAgents.size <= agentsExpected * MAX_MISSING_FRACTION) stopExpecting(m)
}

function stopExpecting(m: MasterContext): void {
  if (m.state.agentsExpected === 0) return
  m.state.agentsExpected = 0
  m.allocator.setIncomplete(false)
  m.allocateSoon()
}

/**
 * Marks the agents that missed the reregistration timeout unreachable, concurrently so that it
 * takes one registry write.
 */
async function expireRecovered(m: MasterContext): Promise<void> {
  const late = [...m.state.recoveredAgents].filter(([id]) => !m.state.registering.has(id))
  const { recoveryRemovalLimit: limit = 1 } = m.config
  const all = m.registryView.agents.size
  if (late.length / all > limit) {
    // 0.55 * 100 is 55.00000000000001.
    const percent = Number((limit * 100).toPrecision(12))
    throw new UserError(
      'conflict',
      `${late.length} of ${all} agents did not reregister after the failover, and --recovery_agent_removal_limit allows ${percent}%.`,
      { hint: 'Check the agents and the network, or raise the limit and restart the master.' },
    )
  }
  await Promise.all(late.map(([id, info]) => expireAgent(m, id, info)))
}

/**
 * Stops waiting for the expected agents whose host name and port a new agent has. The registry has no
 * IP addresses, so they are only marked unreachable, and may still come back.
 */
export async function expireReplaced(
  m: MasterContext,
  { hostname, port }: AgentInfo,
): Promise<void> {
  const replaced = [...m.state.recoveredAgents].filter(
    ([id, info]) =>
      info.hostname === hostname && info.port === port && !m.state.registering.has(id),
  )
  await Promise.all(replaced.map(([id, info]) => expireAgent(m, id, info)))
}

async function expireAgent(m: MasterContext, id: string, info: AgentInfo): Promise<void> {
  const { recoveredAgents, registering } = m.state
  m.log.warn(
    { agent_id: id, hostname: info.hostname },
    'agent did not reregister in time after the failover',
  )
  registering.add(id)
  try {
    await m.registry({
      type: 'mark_agent_unreachable',
      agent_id: { value: id },
      time_ms: m.now(),
      cause: { why: 'did not come back in time after a failover' },
    })
    recoveredAgents.delete(id)
    m.state.rememberAgent(id, info)
    countExpected(m)
    m.metrics.count('recovery_slave_removals')
    broadcastAgentFailure(m, id)
    m.changed()
  } finally {
    registering.delete(id)
  }
}

export function broadcastAgentFailure(m: MasterContext, agentId: string): void {
  for (const framework of m.state.frameworks.values()) {
    m.sendToFramework(framework, { type: 'FAILURE', failure: { agent_id: { value: agentId } } })
  }
}
