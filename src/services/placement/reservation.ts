// Which resources an app may use, given their reservations. An instance with volumes has all its
// resources reserved, so that it can always return to its data.

import type { Space } from '../../framework/packing.ts'
import type { OfferOperation } from '../../messages/operation.ts'
import type { ReservationInfo, Resource } from '../../messages/resource.ts'
import type { Kind } from '../../resources/kind.ts'
import { Resources } from '../../resources/resources.ts'
import { DEFAULT_ROLE } from '../../resources/roles.ts'
import { type App, isResident } from '../model/app.ts'
import { labelOf, labelsFor, type Owner } from '../model/reservation-labels.ts'
import type { ServiceState } from '../state/state.ts'

const isVolume = ({ disk }: Kind): boolean => disk?.persistence !== undefined

export const isReservedForReplica = (kind: Kind): boolean =>
  labelOf(kind, 'instance') !== undefined && !isVolume(kind)

/** The resources that are reserved for the tasks of an instance (`reservationOf`). */
export const ownIn = (resources: Resources, reservation: string): Resources =>
  resources.filter(kind => labelOf(kind, 'instance') === reservation && !isVolume(kind))

/**
 * The part of an offer that the app may use, without volumes. `roles` are those of
 * `acceptedResourceRoles`, where `*` stands for unreserved resources. An instance with volumes
 * takes no reservations of others, since it could not release them.
 */
export function usableFor(
  app: App,
  resources: Resources,
  roles: readonly string[] | undefined,
  reservation: string | undefined,
): Resources {
  if (isResident(app)) {
    const unreserved = resources.unreserved()
    return reservation === undefined ? unreserved : ownIn(resources, reservation).add(unreserved)
  }
  const takesReserved = roles?.some(role => role !== DEFAULT_ROLE) ?? true
  const takesOthers = roles?.includes(DEFAULT_ROLE) ?? true
  if (resources.isCommon && takesOthers) return resources
  return resources.filter(
    kind =>
      (kind.isReserved ? takesReserved : takesOthers) &&
      !isVolume(kind) &&
      (labelOf(kind, 'instance') ?? labelOf(kind, 'volume')) === undefined,
  )
}

export function reservationFor(
  { offer }: Space,
  owner: Owner,
  id: string,
  principal: string | undefined,
): ReservationInfo {
  return {
    type: 'DYNAMIC',
    role: offer.allocation_info?.role ?? DEFAULT_ROLE,
    labels: labelsFor(offer.framework_id.value, owner, id),
    ...(principal !== undefined && { principal }),
  }
}

/** The resources as they are when their unreserved part has these reservations. */
export const reservedAs = (resources: Resources, reservations: ReservationInfo[]): Resource[] => [
  ...resources.reserved().list(),
  ...resources
    .unreserved()
    .list()
    .map(resource => ({ ...resource, reservations })),
]

export const reserve = (resources: Resource[]): OfferOperation[] =>
  resources.length === 0 ? [] : [{ type: 'RESERVE', reserve: { resources } }]

export const unreserve = (resources: Resources): OfferOperation[] =>
  resources.isEmpty ? [] : [{ type: 'UNRESERVE', unreserve: { resources: resources.list() } }]

/** Releases our reservations in this offer that no instance needs. Volumes are never among them. */
export function releaseUnused(state: ServiceState, space: Space): readonly OfferOperation[] {
  if (space.resources.isCommon) return []
  const unused = space.resources.filter(kind => {
    if (isVolume(kind) || !state.isOwnFramework(labelOf(kind, 'framework'))) return false
    const instance = state.holderOf(labelOf(kind, 'instance') ?? '')
    return !instance || instance.goal === 'expunge'
  })
  // Later operations on this offer may use what is released. Ours are never refined reservations.
  const released = unused.list().map(({ reservations: _reservations, ...resource }) => resource)
  space.resources = space.resources.subtract(unused).add(Resources.of(released))
  return unreserve(unused)
}
