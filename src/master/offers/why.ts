// Why a framework that waits for an offer gets none: the reasons of all agents, each once. The allocator knows what prevents an offer, and the
// master's state shows who holds the resources.

import type { MasterContext } from '../state/context.ts'
import type { AgentRecord } from '../state/records.ts'

export interface CountedReason {
  readonly reason: string
  /** Number of agents to which the reason applies. */
  readonly agents: number
}

/** Maximum number of agents examined, since the allocator examines all frameworks to explain one agent. */
const MAX_AGENTS = 100

/** The most frequent reason first. Empty if there is no agent. */
export function whyNoOffer(m: MasterContext, frameworkId: string): readonly CountedReason[] {
  const counts = new Map<string, number>()
  let left = MAX_AGENTS
  for (const agent of m.state.agents.values()) {
    if (left-- === 0) break
    const reason = reasonOf(m, frameworkId, agent)
    counts.set(reason, (counts.get(reason) ?? 0) + 1)
  }
  return [...counts]
    .map(([reason, agents]) => ({ reason, agents }))
    .sort((a, b) => b.agents - a.agents)
}

function reasonOf(m: MasterContext, frameworkId: string, agent: AgentRecord): string {
  const open = [...agent.offers.values()]
  if (open.some(offer => offer.frameworkId === frameworkId))
    return 'the agent is currently offered to this framework'
  const rows = m.allocator.explain(agent.id).filter(row => row.frameworkId === frameworkId)
  const reason = rows.find(row => row.reason !== undefined)?.reason
  if (reason === undefined)
    return 'nothing prevents an offer, but other frameworks are served first'
  const [holder] = open
  if (holder && /^the (agent has no )?free resources/.test(reason)) {
    const name = m.state.frameworks.get(holder.frameworkId)?.info.name
    return `the free resources are currently offered to framework '${name}' (${holder.frameworkId})`
  }
  // Drops the duration at the end, which would make equal reasons differ.
  return reason.replace(/ for another \d+ s$/, '')
}
