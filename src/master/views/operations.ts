// `/operations`: reservation and volume operations that are pending or unacknowledged.

import type { ListedOperation } from '../../messages/operation-list.ts'
import type { OfferOperation } from '../../messages/operation.ts'
import type { Resource } from '../../messages/resource.ts'
import { fromMilli } from '../../resources/milli.ts'
import { Resources } from '../../resources/resources.ts'
import { DEFAULT_ROLE } from '../../resources/roles.ts'
import type { MasterContext } from '../state/context.ts'
import type { AgentRecord, OperationRecord } from '../state/records.ts'
import { hostOf } from './member-rows.ts'

export const operationsOn = (m: MasterContext, agent: AgentRecord): ListedOperation[] =>
  Array.from(agent.operations.values(), record => entryOf(m, agent, record))

function entryOf(m: MasterContext, agent: AgentRecord, record: OperationRecord): ListedOperation {
  const { info, latest_status: status, framework_id, uuid } = record.operation
  const list = resourcesOf(info)
  const frameworkId = framework_id?.value
  const framework = frameworkId === undefined ? undefined : m.state.frameworks.get(frameworkId)
  const [role = DEFAULT_ROLE] = list.flatMap(({ reservations }) => reservations?.at(-1)?.role ?? [])
  return {
    uuid: uuid.value,
    type: info.type,
    state: status.state,
    ...(status.message !== undefined && { message: status.message }),
    agent_id: agent.id,
    ...hostOf(agent.info),
    ...(frameworkId !== undefined && { framework_id: frameworkId }),
    ...(framework && { framework: framework.info.name }),
    role,
    amounts: Object.fromEntries(
      [...Resources.of(list).scalars()].map(([name, milli]) => [name, fromMilli(milli)]),
    ),
    volumes: list.flatMap(({ disk }) => disk?.persistence?.id ?? []),
    waits_for: record.ended
      ? `'${framework?.info.name ?? frameworkId ?? 'an operator'}' has not acknowledged the result`
      : agent.connected
        ? 'the agent has not reported the result yet'
        : 'the agent is disconnected; the operation is resent when it reconnects',
  }
}

function resourcesOf(operation: OfferOperation): readonly Resource[] {
  switch (operation.type) {
    case 'RESERVE':
      return operation.reserve.resources ?? []
    case 'UNRESERVE':
      return operation.unreserve.resources ?? []
    case 'CREATE':
      return operation.create.volumes ?? []
    case 'DESTROY':
      return operation.destroy.volumes ?? []
    case 'GROW_VOLUME':
      return [operation.grow_volume.volume]
    case 'SHRINK_VOLUME':
      return [operation.shrink_volume.volume]
    default:
      return []
  }
}
