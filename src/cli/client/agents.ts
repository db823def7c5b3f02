// The agents of a cluster, as the leading master lists them.

import * as v from 'valibot'
import { ListedAgent as Row } from '../../messages/list.ts'
import type { Server } from './caller.ts'
import { readFromMaster } from './request.ts'
import { fetchList } from './lists.ts'

const ListedAgent = v.object({
  id: v.string(),
  hostname: v.string(),
  pid: v.string(),
  /** False while the agent is disconnected, drained or deactivated. */
  active: v.boolean(),
  drain_info: v.optional(v.object({ state: v.string() })),
})
export type ListedAgent = v.InferOutput<typeof ListedAgent>

const List = v.object({ slaves: v.array(ListedAgent) })

/** All agents that a master has registered, or the one with this id. */
export async function listAgents(master: Server, id?: string): Promise<readonly ListedAgent[]> {
  const query = id === undefined ? '' : `?slave_id=${encodeURIComponent(id)}`
  const { slaves } = await readFromMaster(master, `/slaves${query}`, List)
  return slaves
}

/**
 * The agent's entry in `/slaves`, or its row of `/list/agents` if `/slaves` omits it (an
 * unreachable agent).
 */
export async function agentDetails(master: Server, id: string): Promise<object> {
  const schema = v.object({ slaves: v.array(v.looseObject({ id: v.string() })) })
  const path = `/slaves?slave_id=${encodeURIComponent(id)}`
  const [agent] = (await readFromMaster(master, path, schema)).slaves
  if (agent) return agent
  const rows = (await fetchList(master, 'agents', id, Row)) ?? []
  return rows.find(row => row.id === id) ?? { id }
}

/** Advice for a disconnected agent. It uses the id, since the host may get a new agent. */
export const goneAdvice = (id: string): string =>
  `If the agent is permanently lost, mark it gone (no data is deleted, and services wait for their volumes): mesos agent gone ${id}`
