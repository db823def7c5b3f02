// All that an app needs of an offer, except an even spread: GROUP_BY only counts agents that meet all other needs.

import type { Space } from '../../framework/packing.ts'
import { durationMs } from '../../messages/values.ts'
import type { Resources } from '../../resources/resources.ts'
import { DEFAULT_ROLE } from '../../resources/roles.ts'
import type { App } from '../model/app.ts'
import type { Instance } from '../model/instance.ts'
import { taken, unfit } from './constraints.ts'
import type { Placing } from './placing.ts'
import type { Miss } from '../model/reason.ts'
import { usableFor } from './reservation.ts'
import { siteOf } from './site.ts'
import { take, type Taken } from './take.ts'
import { newVolumes, volumesOf } from './volumes.ts'

/** The part of an offer that an instance gets, or the first thing that is missing. `uuid` is the UUID for a new instance. */
export function fit(app: App, space: Space, placing: Placing, uuid: string): Taken | Miss {
  const { resumed, instances, random, defaults } = placing
  const site = siteOf(space)
  const roles = app.acceptedResourceRoles ?? defaults.acceptedResourceRoles
  const usable = usableFor(app, space.resources, roles, resumed)
  const constraint = unfit(app, site) ?? (resumed ? undefined : taken(app, site, instances))
  return (
    wrongRole(app, space, usable) ??
    (constraint === undefined
      ? undefined
      : { reason: 'UnfulfilledConstraint', message: constraint }) ??
    (resumed && strange(resumed, space)) ??
    maintained(space, placing) ??
    (resumed
      ? take(app, usable, [], resumed, random)
      : unlessScarce(app, space, take(app, usable, newVolumes(app, uuid), undefined, random)))
  )
}

function wrongRole(app: App, { offer, resources }: Space, usable: Resources): Miss | undefined {
  const role = offer.allocation_info?.role ?? DEFAULT_ROLE
  const message =
    role !== app.role
      ? `needs an offer for the role '${app.role}', this one is for '${role}'`
      : usable.isEmpty && !resources.isEmpty
        ? 'this offer has only resources whose reservation does not suit the app'
        : undefined
  return message === undefined ? undefined : { reason: 'UnfulfilledRole', message }
}

function strange(resumed: Instance, space: Space): Miss | undefined {
  if (volumesOf(resumed, space)) return undefined
  const message = `needs its volumes, which are on ${resumed.host} and not in this offer`
  return { reason: 'NoCorrespondingReservationFound', message }
}

function maintained({ offer }: Space, { nowMs, defaults }: Placing): Miss | undefined {
  const { start, duration } = offer.unavailability ?? {}
  if (!start) return undefined
  const startMs = start.nanoseconds / 1e6
  const endMs = duration ? startMs + durationMs(duration) : Infinity
  if (nowMs < startMs - (defaults.drainingMs ?? 0) || nowMs >= endMs) return undefined
  const message = `this agent has maintenance from ${new Date(startMs).toISOString()} on`
  return { reason: 'AgentMaintenance', message }
}

/** Agents with free GPUs are kept for apps that need them. */
function unlessScarce(app: App, { resources }: Space, found: Taken | Miss): Taken | Miss {
  const gpus = resources.get('gpus')
  if ('reason' in found || app.gpus > 0 || gpus === 0) return found
  const message = `needs no gpus, and this agent is kept for apps that do: it has ${gpus}`
  return { reason: 'DeclinedScarceResources', message }
}
