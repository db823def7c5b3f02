// Turns a past registry into the form of the master's `/state`, which the dashboard can show. Pure.

import { VERSION } from '../../../base/version.ts'
import type { AgentInfo } from '../../../messages/agent.ts'
import type { Past as PastMoment } from '../../../messages/list.ts'
import { stateAttributes, stateReservations, stateResources } from '../../../resources/format.ts'
import { Resources } from '../../../resources/resources.ts'
import { changeText } from '../registry/changes.ts'
import type { History, Past } from './history.ts'
import { whatText, whoText } from '../registry/steps.ts'

/** Maximum number of operations shown for one position, and of changes shown for one operation. There may be thousands. */
const MAX_SHOWN = 50

/**
 * The part of `/state` that a registry knows. It has no frameworks, tasks, offers or connections. `past` describes the moment, and the operations
 * at that position.
 */
export function pastState(past: Past, history: History, directory: string): object {
  const { registry } = past
  const { master, agents, unreachable, gone } = registry
  const departed = (list: ReadonlyMap<string, number>): readonly object[] =>
    [...list].map(([id, time_ms]) => ({ id, time_ms }))
  return {
    version: master?.version ?? VERSION,
    start_time: 0,
    elected_time: 0,
    id: master?.id ?? '',
    ...(master && {
      leader: master.pid,
      leader_info: {
        id: master.id,
        pid: master.pid,
        port: master.port,
        hostname: master.hostname ?? '',
      },
    }),
    activated_slaves: agents.size,
    deactivated_slaves: 0,
    unreachable_slaves: unreachable.size,
    slaves: [...agents].map(([id, info]) => agentJson(id, info)),
    recovered_slaves: [],
    frameworks: [],
    completed_frameworks: [],
    orphan_tasks: [],
    unregistered_frameworks: [],
    past: {
      ...pastMoment(past, history, directory),
      unreachable: departed(unreachable),
      gone: departed(gone),
    },
  }
}

/** The position, its time, and the operations written at it. */
export function pastMoment(
  { position, writtenAt, timeMs, steps }: Past,
  { first, last }: History,
  directory: string,
): PastMoment {
  return {
    directory,
    first,
    last,
    position,
    written_at: writtenAt,
    time_ms: timeMs,
    operations: steps.slice(0, MAX_SHOWN).map(step => ({
      what: whatText(step),
      who: whoText(step),
      learned: step.learned,
      changes: step.changes.slice(0, MAX_SHOWN).map(changeText),
      more_changes: Math.max(0, step.changes.length - MAX_SHOWN),
    })),
    more_operations: Math.max(0, steps.length - MAX_SHOWN),
  }
}

function agentJson(id: string, info: AgentInfo): object {
  const total = Resources.of(info.resources)
  return {
    id,
    hostname: info.hostname,
    port: info.port ?? 5051,
    attributes: stateAttributes(info.attributes ?? []),
    resources: stateResources(total),
    reserved_resources: stateReservations(total),
    unreserved_resources: stateResources(total.unreserved()),
    active: true,
  }
}
