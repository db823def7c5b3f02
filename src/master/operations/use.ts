// Resources of frameworks on an agent.

import { Resources } from '../../resources/resources.ts'
import type { MasterContext } from '../state/context.ts'
import type { AgentRecord } from '../state/records.ts'
import { rescindOffer } from '../offers/offers.ts'

/** Resources that tasks and executors use. An ended task uses nothing, even if its end is not acknowledged. */
export function inUse({ state }: MasterContext, agent: AgentRecord): Resources[] {
  const tasks = state.tasksOf(agent).filter(({ holdsResources }) => holdsResources)
  const executors = [...state.frameworks.values()].flatMap(framework => [
    ...(framework.executors.get(agent.id)?.values() ?? []),
  ])
  return [...tasks, ...executors].map(({ resources }) => resources)
}

/** The sum of what tasks and executors use, without allocation roles, as in the agent's total. */
export function usedOn(m: MasterContext, agent: AgentRecord): Resources {
  return Resources.sum(inUse(m, agent)).unallocate()
}

/**
 * Rescinds all offers of the shared volumes among `resources`. They may be offered to several
 * frameworks.
 */
export function rescindSharedOffers(
  m: MasterContext,
  agent: AgentRecord,
  resources: Resources,
): void {
  const shared = resources.shared()
  if (shared.isEmpty) return
  for (const offer of [...agent.offers.values()]) {
    if (!offer.resources.subtract(shared).equals(offer.resources)) rescindOffer(m, offer)
  }
}
