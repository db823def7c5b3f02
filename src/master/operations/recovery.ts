// Handles the operations of an agent that reregisters or is removed.

import type { RegisterAgent, ReregisterAgent } from '../../messages/agent-registration.ts'
import { isFinal, type Operation, type OperationState } from '../../messages/operation.ts'
import { Resources } from '../../resources/resources.ts'
import type { MasterContext } from '../state/context.ts'
import type { AgentRecord, OperationRecord } from '../state/records.ts'
import { sendOperation } from './perform.ts'
import { sendOperationStatus } from './statuses.ts'
import { recomputeTotal } from './totals.ts'

type Registration = RegisterAgent & Pick<ReregisterAgent, 'operations'>

/** Compares the master's operations with those of an agent that is back. Its resources show the results of the operations that it lists. */
export function mergeAgentOperations(
  m: MasterContext,
  agent: AgentRecord,
  { agent: info, operations = [], origins, performs_operations = false }: Registration,
): void {
  agent.stored = Resources.of(info.resources)
  agent.origins = origins
  agent.supportsOperations = performs_operations
  const listed = new Map(operations.map(it => [it.uuid.value, it]))
  for (const [uuid, record] of agent.operations) {
    const same = listed.get(uuid)
    listed.delete(uuid)
    // An agent forgets a result that was acknowledged.
    if (!same && record.ended) agent.operations.delete(uuid)
    else if (!same && !agent.supportsOperations)
      abandon(m, agent, record, 'OPERATION_DROPPED', UNSUPPORTED)
    else if (same && !record.ended) agent.operations.set(uuid, { ...record, ...recordOf(same) })
  }
  for (const [uuid, operation] of listed) agent.operations.set(uuid, recordOf(operation))
  recomputeTotal(m, agent)
}

const UNSUPPORTED = 'The agent was replaced by an older version, which does not support operations'

const recordOf = (operation: Operation): OperationRecord => ({
  operation: { ...operation },
  ended: isFinal(operation.latest_status.state),
})

/** Resends pending operations that the agent did not list. Called when the agent has the answer to its registration. */
export function resendOperations(
  m: MasterContext,
  agent: AgentRecord,
  { operations = [] }: Pick<ReregisterAgent, 'operations'>,
): void {
  const listed = new Set(operations.map(({ uuid }) => uuid.value))
  for (const [uuid, record] of agent.operations) {
    if (!record.ended && !listed.has(uuid)) sendOperation(m, agent, record)
  }
}

/** Forgets the operations of a removed agent. If the agent comes back, it lists them again. */
export function abandonOperations(m: MasterContext, agent: AgentRecord, mayReturn: boolean): void {
  const state = mayReturn ? 'OPERATION_UNREACHABLE' : 'OPERATION_GONE_BY_OPERATOR'
  const message = `Agent ${agent.info.hostname} is ${mayReturn ? 'unreachable' : 'gone'}`
  for (const record of agent.operations.values()) abandon(m, agent, record, state, message)
}

/** Forgets an operation. Its framework gets one last status: the result, if that is known, or `state`. */
function abandon(
  m: MasterContext,
  agent: AgentRecord,
  { ended, operation }: OperationRecord,
  state: OperationState,
  message: string,
): void {
  const { framework_id, info, latest_status } = operation
  agent.operations.delete(operation.uuid.value)
  const framework = m.state.frameworks.get(framework_id?.value ?? '')
  if (!framework || !info.id) return
  const { uuid: _, ...latest } = latest_status
  const status = ended ? latest : { state, message, agent_id: { value: agent.id } }
  sendOperationStatus(m, framework, { ...status, operation_id: info.id })
}
