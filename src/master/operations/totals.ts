// Resources of an agent. The agent itself stores reservations and volumes, so its report is authoritative. The master counts an operation as done
// when it has sent it: later messages arrive later, and may use the result.

import { applied, toBeStored } from '../../resources/conversions.ts'
import { originNow, originsAfter } from '../../resources/origins.ts'
import { describe } from '../../resources/format.ts'
import type { MasterContext } from '../state/context.ts'
import type { AgentRecord, OperationRecord } from '../state/records.ts'
import { rescindOffer } from '../offers/offers.ts'
import { releaseTask } from '../tasks/tasks.ts'

/** Applies an operation that the agent has finished to the agent's stored resources. */
export function applyToStored(
  m: MasterContext,
  agent: AgentRecord,
  { by, operation: { framework_id, info } }: OperationRecord,
): void {
  const { id, origins, stored } = agent
  const next = applied(stored, info)
  if ('error' in next) {
    return m.log.warn(
      { agent_id: id, error: next.error },
      'agent finished an operation that does not apply to its resources',
    )
  }
  agent.stored = next
  // The agent records the same origin, by its own clock.
  const who = originNow(m.now(), framework_id, by)
  agent.origins = origins && originsAfter({ resources: stored, origins }, info, who, next)
}

/**
 * Recomputes an agent's resources after an operation has failed or the agent came back. Its offers may contain resources that do not exist, so they
 * are rescinded. The agent refuses tasks that were launched on such resources, so these tasks hold nothing from now on.
 */
export function recomputeTotal(m: MasterContext, agent: AgentRecord): void {
  let total = agent.stored
  for (const { operation, ended } of agent.operations.values()) {
    const next = ended ? total : applied(total, operation.info)
    if (!('error' in next)) total = next
  }
  if (total.equals(agent.total)) return
  m.log.info({ agent_id: agent.id, resources: describe(total) }, 'agent resources changed')
  for (const offer of [...agent.offers.values()]) rescindOffer(m, offer)
  agent.total = total
  m.state.changes.agent(agent.id)
  m.allocator.updateAgent(agent.id, total, agent.info)
  for (const record of m.state.tasksOf(agent)) {
    if (!record.holdsResources || total.contains(toBeStored(record.resources))) continue
    releaseTask(m, record)
    m.state.changes.task(record.task, m.state.frameworks.get(record.task.framework_id.value))
  }
  m.allocateSoon()
  m.changed()
}
