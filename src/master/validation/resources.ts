// Validates the resources of tasks and their executors: all rules beyond the form of a single resource. The error texts are those of
// Mesos. Pure.

import { withFields } from '../../base/with-fields.ts'
import type { Resource } from '../../messages/resource.ts'
import { describe } from '../../resources/format.ts'
import type { Kind } from '../../resources/kind.ts'
import { toRefinement } from '../../resources/reservations.ts'
import { Resources } from '../../resources/resources.ts'
import { validateGpus } from '../../resources/validate.ts'
import { prefixed, validateId } from './framework.ts'

/** Why a task or executor cannot use these well-formed resources; undefined if it can. */
export function validateUse(list: readonly Resource[]): string | undefined {
  for (const resource of list) {
    const why =
      prefixed("Invalid 'gpus' resource: ", validateGpus(resource)) ??
      prefixed('Invalid DiskInfo: ', validateVolume(resource))
    if (why !== undefined) return why
  }
  return undefined
}

function validateVolume({ disk, revocable, reservations }: Resource): string | undefined {
  if (!disk) return undefined
  const { persistence, source, volume } = disk
  if (!persistence) {
    if (volume) return 'Non-persistent volume not supported'
    return source ? undefined : 'DiskInfo is set but empty'
  }
  if (revocable) return 'Persistent volumes cannot be created from revocable resources'
  if (!reservations?.length) {
    return 'Persistent volumes cannot be created from unreserved resources'
  }
  if (!volume) return "Expecting 'volume' to be set for persistent volume"
  if (volume.host_path !== undefined) {
    return "Expecting 'host_path' to be unset for persistent volume"
  }
  return prefixed('Invalid persistence ID for persistent volume: ', validateId(persistence.id))
}

/** The resources as the master keeps them: reservations in the new form, and allocated to `role` if they do not say to which. */
export function allocatedTo(role: string, list: readonly Resource[]): Resource[] {
  return list.map(resource => {
    const refined = toRefinement(resource)
    return refined.allocation_info?.role === undefined
      ? withFields(refined, { allocation_info: { role } })
      : refined
  })
}

/** Whether all resources are allocated to `role`, or do not say to which. */
export function isFor(role: string, list: readonly Resource[]): boolean {
  return list.every(({ allocation_info }) => (allocation_info?.role ?? role) === role)
}

/** `role`: the offer's role, for resources that do not say to which role they are allocated. */
export function validateSingleRole(list: readonly Resource[], role: string): string | undefined {
  const [first, ...others] = new Set(list.map(it => it.allocation_info?.role ?? role))
  return others.length === 0
    ? undefined
    : `The resources have multiple allocation roles ('${others[0]}' and '${first}') but only one ` +
        'allocation role is allowed'
}

/**
 * `isLent`: whether revocable resources of this name are lent. For the agent, lent resources are ordinary, so they may be mixed with non-revocable
 * ones.
 */
export function mixesRevocable(
  resources: Resources,
  isLent: (name: string) => boolean,
): string | undefined {
  const kinds = resources.kinds()
  if (!kinds.some(kind => kind.revocable)) return undefined
  const mixed = kinds.find(
    a => a.revocable && !isLent(a.name) && kinds.some(b => b.name === a.name && !b.revocable),
  )
  return mixed && `Cannot use both revocable and non-revocable '${mixed.name}' at the same time`
}

/** Whether two of the parts have a port, or another member of a range or a set, in common. */
export function overlap(parts: readonly Resources[]): boolean {
  let all = Resources.empty
  for (const part of parts) {
    const members = part.filter(isListed)
    if (members.isEmpty) continue
    const both = all.add(members)
    if (!both.subtract(all).equals(members)) return true
    all = both
  }
  return false
}

/** Resources that are offered, for an error: ranges and sets come first, as in an offer of Mesos. */
export function describeOffered(resources: Resources): string {
  return describe(resources.filter(isListed).add(resources.filter(kind => !isListed(kind))))
}

/** Whether a kind has members that are named, and not only an amount. */
const isListed = ({ type }: Kind): boolean => type !== 'SCALAR'
