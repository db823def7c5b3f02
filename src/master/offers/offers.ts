// Turns the allocator's grants into offers for schedulers, and returns the resources of unused offers.

import { assert } from '../../base/assert.ts'
import { addressOf, idOf, parseAddress } from '../../actors/pid.ts'
import { hasCapability } from '../../messages/framework.ts'
import type { Offer } from '../../messages/offer.ts'
import type { Resource } from '../../messages/resource.ts'
import { toPreRefinement } from '../../resources/reservations.ts'
import type { Resources } from '../../resources/resources.ts'
import type { Grant } from '../allocator/types.ts'
import { machineAt } from '../registry/machines.ts'
import type { MasterContext } from '../state/context.ts'
import type { AgentRecord, FrameworkRecord, OfferRecord } from '../state/records.ts'

/** Maximum number of offers in one event. Each offer contains its agent's attributes, and all together must fit into one message. */
const MAX_OFFERS = 100

/** Offers granted resources to their frameworks, with one event for up to `MAX_OFFERS` offers. */
export function makeOffers(m: MasterContext, grants: readonly Grant[]): void {
  const byFramework = new Map<FrameworkRecord, Offer[]>()
  for (const grant of grants) {
    const framework = m.state.frameworks.get(grant.frameworkId)
    const agent = m.state.agents.get(grant.agentId)
    if (!framework?.active || !agent?.connected) {
      m.allocator.recover(grant.frameworkId, grant.agentId, grant.role, grant.resources)
      continue
    }
    const record = makeOffer(m, framework, agent, grant)
    const list = byFramework.get(framework)
    if (list) list.push(record.offer)
    else byFramework.set(framework, [record.offer])
  }
  for (const [framework, offers] of byFramework) {
    for (let i = 0; i < offers.length; i += MAX_OFFERS) {
      const some = offers.slice(i, i + MAX_OFFERS)
      m.sendToFramework(framework, { type: 'OFFERS', offers: { offers: some } })
      framework.counts.offers.add('sent', some.length)
    }
  }
  if (byFramework.size > 0) m.changed()
}

function makeOffer(
  m: MasterContext,
  framework: FrameworkRecord,
  agent: AgentRecord,
  { role, resources }: Grant,
): OfferRecord {
  const id = `${m.info.id}-O${m.state.nextOffer++}`
  const { host, port } = parseAddress(addressOf(agent.pid)) ?? {
    host: agent.info.hostname,
    port: 0,
  }
  const executors = framework.executors.get(agent.id)
  const multiRole = hasCapability(framework.info, 'MULTI_ROLE')
  const machine = machineAt(m.registryView.machines.byKey, agent.machine)
  const offer: Offer = {
    id: { value: id },
    framework_id: { value: framework.id },
    agent_id: { value: agent.id },
    hostname: agent.info.hostname,
    url: {
      scheme: 'http',
      address: { hostname: agent.info.hostname, ip: host, port },
      path: `/${idOf(agent.pid)}`,
    },
    ...(agent.info.domain && { domain: agent.info.domain }),
    ...(machine && { unavailability: machine.unavailability }),
    resources: asSeenBy(framework, role, resources),
    attributes: agent.info.attributes ?? [],
    executor_ids: executors ? [...executors.keys()].map(value => ({ value })) : [],
    ...(multiRole && { allocation_info: { role } }),
    ...(agent.containerSupport && { container_support: agent.containerSupport }),
  }
  const record: OfferRecord = {
    id,
    frameworkId: framework.id,
    agentId: agent.id,
    role,
    resources,
    offer,
    timer: undefined,
  }
  m.state.offers.set(id, record)
  framework.offers.set(id, record)
  agent.offers.set(id, record)
  m.state.changes.offer(id)
  const { offerTimeoutMs } = m.config
  if (offerTimeoutMs !== undefined) {
    record.timer = m.delay(offerTimeoutMs, () => {
      m.log.info({ offer_id: id, framework_id: framework.id }, 'offer timed out')
      rescindOffer(m, record)
    })
  }
  return record
}

/** Resources in the format that the framework understands, according to its capabilities. */
function asSeenBy(framework: FrameworkRecord, role: string, resources: Resources): Resource[] {
  const refined = hasCapability(framework.info, 'RESERVATION_REFINEMENT')
  const multiRole = hasCapability(framework.info, 'MULTI_ROLE')
  const list = (multiRole ? resources.allocate(role) : resources).list()
  if (refined) return list
  return list.flatMap(resource => toPreRefinement(resource) ?? [])
}

/** Removes an offer from the master's state. The caller must use or return its resources, once. */
export function removeOffer(m: MasterContext, offer: OfferRecord): void {
  offer.timer?.cancel()
  const existed = m.state.offers.delete(offer.id)
  assert(existed, 'an offer is removed only once')
  m.state.frameworks.get(offer.frameworkId)?.offers.delete(offer.id)
  m.state.agents.get(offer.agentId)?.offers.delete(offer.id)
  m.state.changes.offer(offer.id)
  m.changed()
}

/** Removes an offer and returns its resources. `refusal`: the framework declined them, and is not offered them for a while. */
export function returnOffer(
  m: MasterContext,
  offer: OfferRecord,
  refusal?: { readonly refuseSeconds: number | undefined },
): void {
  removeOffer(m, offer)
  m.allocator.recover(offer.frameworkId, offer.agentId, offer.role, offer.resources, refusal)
  m.allocateSoon()
}

/** Takes an offer back from a scheduler that has not answered it. */
export function rescindOffer(m: MasterContext, offer: OfferRecord): void {
  const framework = m.state.frameworks.get(offer.frameworkId)
  returnOffer(m, offer)
  if (framework) {
    framework.counts.offers.add('rescinded')
    m.sendToFramework(framework, { type: 'RESCIND', rescind: { offer_id: { value: offer.id } } })
  }
}

/** DECLINE: unknown offers are ignored, since they may just have been rescinded. */
export function decline(
  m: MasterContext,
  framework: FrameworkRecord,
  offerIds: readonly { readonly value: string }[],
  refuseSeconds: number | undefined,
): void {
  for (const { value } of offerIds) {
    const offer = framework.offers.get(value)
    if (offer) {
      framework.counts.offers.add('declined')
      returnOffer(m, offer, { refuseSeconds })
    } else {
      m.log.debug(
        { offer_id: value, framework_id: framework.id },
        'ignored decline of an offer that is no longer valid',
      )
    }
  }
}
