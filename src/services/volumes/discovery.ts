// Finds volumes in offers by their persistence ids, whatever their agent is called now.
//
// A volume in the offer of another agent than its own has moved: the agent has a new id, or the
// disk is in a new machine. Or it is a copy, and stale. It has moved only if its own agent is away,
// which the master tells in its answer to a reconciliation.

import { minutes, seconds } from '../../base/duration.ts'
import type { Space } from '../../framework/packing.ts'
import type { Resource } from '../../messages/resource.ts'
import type { TaskStatus } from '../../messages/status.ts'
import { toIdle } from '../model/instance.ts'
import { labelOf } from '../model/reservation-labels.ts'
import { type Site, siteOf } from '../model/site.ts'
import { nameFromId, type VolumeRecord } from '../model/volume.ts'
import type { ServiceContext } from '../state/context.ts'
import { volumesChanged } from './lifecycle.ts'

/** The master may take this long to notice that an agent is dead. */
const COPY_AFTER_MS = minutes(5)
/** An agent that has not offered the volume again for this long may be away itself. */
const OFFER_VALID_MS = seconds(30)

/** No task has this id, so the master's answer about it depends on the agent alone. */
export const PROBE_TASK = 'agent-probe'

/** Updates the records by an offer. Returns the agents to probe with `PROBE_TASK`. */
export function discoverVolumes(s: ServiceContext, space: Space): readonly string[] {
  if (space.resources.isCommon) return []
  const site = siteOf(space)
  const probes: string[] = []
  for (const resource of space.resources.list()) {
    const id = resource.disk?.persistence?.id
    if (id === undefined) continue
    const volume = s.state.volumes.get(id)
    const sizeMb = resource.scalar?.value ?? 0
    if (!volume) adopt(s, id, resource, site)
    else if (volume.site.agentId === site.agentId) {
      // An offer does not confirm a new volume: the master offers it before the agent has made it.
      if (sizeMb !== volume.sizeMb || site.host !== volume.site.host)
        s.state.volumes.put({ ...volume, sizeMb, site })
    } else if (!volume.copies?.includes(site.agentId)) {
      const key = `${id} ${site.agentId}`
      const { firstOfferMs = s.now() } = s.relocations.get(key) ?? {}
      s.relocations.set(key, { volumeId: id, site, firstOfferMs, lastOfferMs: s.now() })
      probes.push(volume.site.agentId)
    }
  }
  return probes
}

/** A volume of ours without a record is listed as unused. Only a request destroys it. */
function adopt(s: ServiceContext, id: string, resource: Resource, site: Site): void {
  const { reservations = [], scalar } = resource
  if (!s.state.isOwnFramework(labelOf({ reservations }, 'framework'))) return
  s.log.warn({ volume: id, host: site.host }, 'found a volume without a record; it is kept, unused')
  s.state.volumes.put({
    id,
    name: nameFromId(id),
    phase: 'created',
    sizeMb: scalar?.value ?? 0,
    role: reservations.at(-1)?.role ?? s.settings.role,
    site,
    createdAtMs: s.now(),
  })
}

/** Applies the master's answer about `PROBE_TASK`. TASK_GONE means that the agent is connected. */
export function applyProbe(s: ServiceContext, { agent_id, state }: TaskStatus): void {
  for (const [key, { volumeId: id, site, firstOfferMs, lastOfferMs }] of s.relocations) {
    const volume = s.state.volumes.get(id)
    const isOutdated = s.now() - lastOfferMs > OFFER_VALID_MS
    if (!volume || volume.site.agentId === site.agentId || isOutdated) {
      s.relocations.delete(key)
      continue
    }
    if (volume.site.agentId !== agent_id?.value) continue
    if (state !== 'TASK_GONE') relocate(s, volume, site)
    else if (s.now() - firstOfferMs >= COPY_AFTER_MS) {
      s.log.warn({ volume: id, host: site.host }, 'an agent has a copy of a volume; it is not used')
      s.state.volumes.put({ ...volume, copies: [...(volume.copies ?? []), site.agentId] })
      s.relocations.delete(key)
    }
  }
}

function relocate(s: ServiceContext, volume: VolumeRecord, site: Site): void {
  const { id, copies = [], site: former } = volume
  s.log.info({ volume: id, from: former.agentId, to: site.agentId }, 'a volume has a new agent')
  s.relocations.delete(`${id} ${site.agentId}`)
  // If the former agent returns after all, its data is older than what is written from now on.
  s.state.volumes.put({ ...volume, site, copies: [...copies, former.agentId] })
  for (const user of s.state.usersOf(id)) {
    if (user.goal === 'expunge' || user.agentId === site.agentId) continue
    const { region: _region, zone: _zone, ...instance } = toIdle(user, 'TASK_GONE')
    s.state.put({ ...instance, ...site })
  }
  volumesChanged(s, [volume])
}
