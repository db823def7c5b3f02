// Reads the reserved resources of an agent from the master.

import * as v from 'valibot'
import { Resource } from '../../messages/resource.ts'
import type { Server } from './caller.ts'
import { readFromMaster } from './request.ts'

/** A resource without its reservations, in both the old and the new format. */
export function unreserved(resource: Resource): Resource {
  const { role: _, reservation: _2, reservations: _3, ...rest } = resource
  return rest
}

const Reserved = v.object({
  slaves: v.array(
    v.object({
      id: v.string(),
      reserved_resources_full: v.optional(v.record(v.string(), v.array(Resource)), {}),
    }),
  ),
})

/** Resources that an agent has reserved for a role, including volumes. */
export async function fetchReserved(
  leader: Server,
  id: string,
  role: string,
): Promise<readonly Resource[]> {
  const path = `/slaves?slave_id=${encodeURIComponent(id)}`
  const [agent] = (await readFromMaster(leader, path, Reserved)).slaves
  return (agent?.reserved_resources_full[role] ?? []).map(resource => ({
    ...unreserved(resource),
    reservations: resource.reservations ?? [],
  }))
}
