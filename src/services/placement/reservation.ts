// Which resources an app may use, given their reservations. All resources of an instance with volumes are reserved for it alone, even without a task.

import type { Space } from '../../framework/packing.ts'
import { giveBack } from '../../framework/volumes.ts'
import type { OfferOperation } from '../../messages/operation.ts'
import type { Labels } from '../../messages/values.ts'
import type { Kind } from '../../resources/kind.ts'
import type { Resources } from '../../resources/resources.ts'
import { DEFAULT_ROLE } from '../../resources/roles.ts'
import { type App, isResident } from '../model/app.ts'
import type { Instance } from '../model/instance.ts'

type Reserved = Pick<Kind, 'reservations'>

/** Labels of a reservation for this instance. Another framework of the same role may keep data for instances that this one does not know. */
export const labelsFor = ({ offer }: Space, instanceId: string): Labels => ({
  labels: [
    { key: 'framework', value: offer.framework_id.value },
    { key: 'instance', value: instanceId },
  ],
})

const labelOf = ({ reservations }: Reserved, name: string): string | undefined =>
  reservations.at(-1)?.labels?.labels?.find(({ key }) => key === name)?.value

/** The resources that are reserved for this instance. */
export const ownIn = (resources: Resources, instanceId: string): Resources =>
  resources.filter(kind => labelOf(kind, 'instance') === instanceId)

/**
 * The part of an offer that the app may use: first what is reserved for the instance itself. `roles` are those of `acceptedResourceRoles`, where
 * `*` stands for resources that are not reserved. An instance that is to get volumes takes only unreserved resources, since reservations made by
 * others cannot be released with it.
 */
export function usableFor(
  app: App,
  resources: Resources,
  roles: readonly string[] | undefined,
  resumed: Instance | undefined,
): Resources {
  const isNewOwner = isResident(app) && !resumed
  const takesReserved = !isNewOwner && (roles?.some(role => role !== DEFAULT_ROLE) ?? true)
  const takesOthers = isNewOwner || (roles?.includes(DEFAULT_ROLE) ?? true)
  if (resources.isCommon && takesOthers) return resources
  const usable = resources.filter(
    kind =>
      (kind.isReserved ? takesReserved : takesOthers) &&
      kind.disk?.persistence === undefined &&
      labelOf(kind, 'instance') === undefined,
  )
  return resumed ? ownIn(resources, resumed.id).add(usable) : usable
}

/** Releases the resources in this offer that belong to removed instances: their volumes with all data, and their reservations. */
export function release(
  space: Space,
  isKept: (instanceId: string) => boolean,
): readonly OfferOperation[] {
  const { offer, resources } = space
  if (resources.isCommon) return []
  const abandoned = resources.filter(kind => {
    const owner = labelOf(kind, 'instance')
    const isOurs = labelOf(kind, 'framework') === offer.framework_id.value
    return owner !== undefined && isOurs && !isKept(owner)
  })
  space.resources = resources.subtract(abandoned)
  return giveBack({ ...offer, resources: abandoned.list() })
}
