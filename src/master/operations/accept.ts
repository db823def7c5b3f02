// ACCEPT: performs operations and launches tasks on offered resources, in order, and returns the rest to the allocator.

import type { OfferOperation } from '../../messages/operation.ts'
import type { Call } from '../../messages/scheduler-api.ts'
import { stateFor, type TaskState, type TaskStatusReason } from '../../messages/status.ts'
import { Resources } from '../../resources/resources.ts'
import type { MasterContext } from '../state/context.ts'
import type { AgentRecord, FrameworkRecord, OfferRecord } from '../state/records.ts'
import { refuse } from '../tasks/launch.ts'
import { removeOffer } from '../offers/offers.ts'
import { OfferedResources } from './offered-resources.ts'
import { dropOperation } from './reconcile.ts'

type Accept = Extract<Call, { type: 'ACCEPT' }>['accept']

export function accept(m: MasterContext, framework: FrameworkRecord, call: Accept): void {
  const ids = (call.offer_ids ?? []).map(id => id.value)
  const operations = call.operations ?? []
  const chosen = chooseOffers(m, framework, ids)
  // An answered offer is used up, even if the call is refused. An offer that is named twice is removed once.
  const offers = [...new Set(ids)].flatMap(id => framework.offers.get(id) ?? [])
  for (const offer of offers) removeOffer(m, offer)

  if ('error' in chosen) {
    recoverOffers(m, framework, offers)
    const message = `Task launched with invalid offers: ${chosen.error}`
    refuseAll(
      m,
      framework,
      operations,
      stateFor(framework.info, 'TASK_DROPPED'),
      'REASON_INVALID_OFFERS',
      message,
    )
    for (const operation of operations) {
      if (isLaunch(operation)) continue
      const why = `Operation attempted with invalid offers: ${chosen.error}`
      dropOperation(m, framework, operation, why)
    }
    return
  }
  const { agent, role } = chosen
  if (!agent.connected) {
    recoverOffers(m, framework, offers)
    refuseAll(
      m,
      framework,
      operations,
      stateFor(framework.info, 'TASK_DROPPED'),
      'REASON_AGENT_DISCONNECTED',
      'Agent disconnected',
    )
    for (const operation of operations) {
      if (isLaunch(operation)) continue
      dropOperation(m, framework, operation, 'Agent disconnected', agent.id)
    }
    return
  }
  framework.counts.offers.add('accepted', offers.length)
  const offered = Resources.sum(offers.map(offer => offer.resources))
  const resources = new OfferedResources(m, { framework, agent, role }, offered)
  for (const operation of operations) resources.apply(operation)
  const { converted, unused, isUsed } = resources.remaining()
  m.allocator.recover(framework.id, agent.id, role, converted)
  m.allocator.recover(framework.id, agent.id, role, unused, {
    refuseSeconds: call.filters?.refuse_seconds,
    used: isUsed,
  })
  m.allocateSoon()
}

/** Checks that all offers are valid, belong to this framework, and are from one agent and for one role. */
function chooseOffers(
  m: MasterContext,
  framework: FrameworkRecord,
  ids: readonly string[],
): { agent: AgentRecord; role: string } | { error: string } {
  if (ids.length === 0) return { error: 'No offers specified' }
  const seen = new Set<string>()
  let first: OfferRecord | undefined
  for (const id of ids) {
    if (seen.has(id)) return { error: `Duplicate offer ${id} in offer list` }
    seen.add(id)
    const offer = m.state.offers.get(id)
    if (!offer) return { error: `Offer ${id} is no longer valid` }
    if (offer.frameworkId !== framework.id) {
      return {
        error:
          `Offer ${id} has invalid framework ${offer.frameworkId} while framework ` +
          `${framework.id} is expected`,
      }
    }
    first ??= offer
    if (offer.agentId !== first.agentId) {
      return {
        error:
          `Aggregated offers must belong to one single agent. Offer ${id} uses agent ` +
          `${offer.agentId} and agent ${first.agentId}`,
      }
    }
    if (offer.role !== first.role) {
      return { error: `Aggregated offers must be allocated to the same role` }
    }
  }
  const agent = m.state.agents.get(first!.agentId)
  if (!agent) return { error: `Offer ${first!.id} outlived agent ${first!.agentId}` }
  return { agent, role: first!.role }
}

function recoverOffers(
  m: MasterContext,
  framework: FrameworkRecord,
  offers: readonly OfferRecord[],
): void {
  for (const offer of offers) {
    m.allocator.recover(framework.id, offer.agentId, offer.role, offer.resources)
  }
  m.allocateSoon()
}

const isLaunch = ({ type }: OfferOperation): boolean => type === 'LAUNCH' || type === 'LAUNCH_GROUP'

function refuseAll(
  m: MasterContext,
  framework: FrameworkRecord,
  operations: readonly OfferOperation[],
  state: TaskState,
  reason: TaskStatusReason,
  message: string,
): void {
  for (const operation of operations) {
    const tasks =
      operation.type === 'LAUNCH'
        ? operation.launch.task_infos
        : operation.type === 'LAUNCH_GROUP'
          ? operation.launch_group.task_group.tasks
          : []
    for (const task of tasks ?? []) refuse(m, framework, task, state, reason, message)
  }
}
