// Sends an operation on reservations or volumes to its agent.

import type { OfferOperation } from '../../messages/operation.ts'
import type { Conversion } from '../../resources/conversions.ts'
import type { MasterContext } from '../state/context.ts'
import type { AgentRecord, FrameworkRecord, OperationRecord } from '../state/records.ts'

/** A framework that performs operations on resources which it was offered for a role. */
export interface OfferHolder {
  readonly framework: FrameworkRecord
  readonly role: string
}

/** The refusal of an operation for an agent whose version is too old for it. */
export const unsupportedOperation = ({ id }: AgentRecord, type: OfferOperation['type']): string =>
  `Agent ${id} has an older version, which does not support operations. Upgrade it to use ${type}`

/**
 * The agent's resources must contain `from`, either free or offered to `holder`. Without a holder
 * the request is an operator's, named by `by`. A disconnected agent receives the operation when it
 * reregisters.
 */
export function perform(
  m: MasterContext,
  agent: AgentRecord,
  info: OfferOperation,
  { from, to }: Conversion,
  holder?: OfferHolder,
  by = holder?.framework.info.name,
): void {
  const frameworkId = holder?.framework.id
  const agent_id = { value: agent.id }
  const uuid = m.newUuid()
  const record: OperationRecord = {
    operation: {
      ...(frameworkId !== undefined && { framework_id: { value: frameworkId } }),
      agent_id,
      info,
      latest_status: {
        ...(info.id && { operation_id: info.id }),
        state: 'OPERATION_PENDING',
        agent_id,
      },
      uuid: { value: uuid },
    },
    ...(by !== undefined && { by }),
    ended: false,
  }
  agent.operations.set(uuid, record)
  agent.total = agent.total.subtract(from).add(to)
  m.state.changes.agent(agent.id)
  m.allocator.convert(
    agent.id,
    from,
    to,
    holder && { frameworkId: holder.framework.id, role: holder.role },
  )
  m.log.info(
    { agent_id: agent.id, framework_id: frameworkId, operation: info.type },
    'operation sent to its agent',
  )
  if (agent.connected) sendOperation(m, agent, record)
  m.changed()
}

export function sendOperation(
  m: MasterContext,
  agent: AgentRecord,
  { by, operation: { framework_id, info, uuid } }: OperationRecord,
): void {
  m.sendToAgent(agent, 'apply_operation', {
    ...(framework_id && { framework_id }),
    ...(by !== undefined && { by }),
    uuid: uuid.value,
    operation: info,
  })
}
