// Tasks whose data outlives them: creates a persistent volume, and reserves the other resources that the task needs. Pure.

import type { Offer } from '../messages/offer.ts'
import type { OfferOperation } from '../messages/operation.ts'
import type { ReservationInfo, Resource } from '../messages/resource.ts'
import { convert } from '../resources/conversions.ts'
import { Resources } from '../resources/resources.ts'
import { DEFAULT_ROLE } from '../resources/roles.ts'
import { type TaskRequest, taskFromOffer } from './packing.ts'

/** `id`: unique among the volumes of the role. `path`: where the task finds the volume, relative to its sandbox. `size`: in MB. */
export interface VolumeRequest {
  readonly id: string
  readonly path: string
  readonly size: number
  /** The framework's principal, if it has one. */
  readonly principal?: string
}

/** The volume with this id, if it is offered. */
export function volumeIn(offer: Offer, id: string): Resource | undefined {
  return (offer.resources ?? []).find(({ disk }) => disk?.persistence?.id === id)
}

/** Launches a task on a volume in the offer. Undefined if the offer lacks the volume, or has too few other resources. */
export function launchOnVolume(
  offer: Offer,
  request: TaskRequest,
  id: string,
): OfferOperation[] | undefined {
  const volume = volumeIn(offer, id)
  const task = volume && taskFromOffer(offer, request)
  if (!task) return undefined
  const resources = [...(task.resources ?? []), volume]
  return [{ type: 'LAUNCH', launch: { task_infos: [{ ...task, resources }] } }]
}

/**
 * Makes a volume, and launches its task. What the task needs is reserved for the framework's role, so that the task can always be started
 * there again. Undefined if the offer has too little. The role `*` cannot reserve anything.
 */
export function launchOnNewVolume(
  offer: Offer,
  request: TaskRequest,
  { id, path, size, principal }: VolumeRequest,
): OfferOperation[] | undefined {
  const role = offer.allocation_info?.role ?? DEFAULT_ROLE
  const offered = Resources.of(offer.resources)
  // The whole disk of a volume must have the same reservation.
  const disk = [offered.reserved(), offered.unreserved()]
    .map(part => part.find({ disk: size }))
    .find(found => found?.kinds().length === 1)
  const needs = disk && offered.subtract(disk).find(request.needs)
  if (role === DEFAULT_ROLE || !needs) return undefined

  const made = makeVolumes(
    role,
    [{ id, path, disk }],
    needs,
    principal === undefined ? {} : { principal },
  )
  const task = taskFromOffer({ ...offer, resources: made.reserved(needs) }, request)
  if (!task) return undefined
  const task_infos = [{ ...task, resources: [...(task.resources ?? []), ...made.volumes] }]
  return [...made.operations, { type: 'LAUNCH', launch: { task_infos } }]
}

/** A volume to create. `disk` is the part of an offer to use for it, and must be of one kind. */
export interface NewVolume extends Pick<VolumeRequest, 'id' | 'path'> {
  readonly disk: Resources
}

/**
 * Creates volumes, and reserves for `role` the unreserved parts of their disks and of `beside`, the other resources that are used. After these
 * operations a task can use `volumes`, and parts of `beside` as converted by `reserved`.
 */
export function makeVolumes(
  role: string,
  wanted: readonly NewVolume[],
  beside: Resources,
  by: Pick<ReservationInfo, 'principal' | 'labels'>,
): {
  readonly operations: readonly OfferOperation[]
  readonly volumes: readonly Resource[]
  readonly reserved: (resources: Resources) => Resource[]
} {
  const reservation: ReservationInfo = { type: 'DYNAMIC', role, ...by }
  const reserved = (resources: Resources): Resource[] => [
    ...resources.reserved().list(),
    ...resources
      .unreserved()
      .list()
      .map(resource => ({ ...resource, reservations: [reservation] })),
  ]
  const { principal } = by
  const volumes = wanted.flatMap(({ id, path, disk }) =>
    reserved(disk).map(resource => ({
      ...resource,
      disk: {
        ...resource.disk,
        persistence: { id, ...(principal !== undefined && { principal }) },
        volume: { container_path: path, mode: 'RW' as const },
      },
    })),
  )
  const all = Resources.sum([...wanted.map(({ disk }) => disk), beside])
  const resources = reserved(all.unreserved())
  return {
    operations: [
      ...(resources.length > 0 ? [{ type: 'RESERVE' as const, reserve: { resources } }] : []),
      { type: 'CREATE', create: { volumes } },
    ],
    volumes,
    reserved,
  }
}

/** Destroys all volumes in this offer, with their data, and ends the reservations that frameworks and operators have made for its role. */
export function giveBack(offer: Offer): OfferOperation[] {
  const role = offer.allocation_info?.role ?? DEFAULT_ROLE
  const own = Resources.of(offer.resources).filter(
    ({ reservations }) =>
      reservations.at(-1)?.type === 'DYNAMIC' && reservations.at(-1)?.role === role,
  )
  const made = own.filter(({ disk }) => disk?.persistence !== undefined)
  const volumes = made.list()
  const destroy = { type: 'DESTROY' as const, destroy: { volumes } }
  const destroyed = convert(destroy)
  const left = 'to' in destroyed ? own.subtract(made).add(destroyed.to) : own
  const resources = left.list()
  return [
    ...(volumes.length > 0 ? [destroy] : []),
    ...(resources.length > 0 ? [{ type: 'UNRESERVE' as const, unreserve: { resources } }] : []),
  ]
}
