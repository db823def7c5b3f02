// Effects of operations on reservations and volumes. Master, agent and simulator compute them with these functions.
//
//   unreserved ──RESERVE──▶ reserved ──CREATE──▶ volume ──GROW_VOLUME, SHRINK_VOLUME──▶ volume of another size
//              ◀─UNRESERVE─          ◀─DESTROY─
//
// Reservations may be refined, so RESERVE and UNRESERVE may be repeated. Amounts stay the same.

import type { OfferOperation } from '../messages/operation.ts'
import type { Resource } from '../messages/resource.ts'
import { describe, describeResource } from './format.ts'
import type { Kind } from './kind.ts'
import { fromMilli, toMilli } from './milli.ts'
import { reservationsOf, toRefinement } from './reservations.ts'
import { Resources } from './resources.ts'

/** An operation takes `from` away, and puts `to` in its place. */
export interface Conversion {
  readonly from: Resources
  readonly to: Resources
}

export interface Impossible {
  readonly error: string
}

/**
 * The resources that an operation consumes and produces, not allocated to a role. They must be valid; `applied` checks whether they are available.
 */
export function convert(operation: OfferOperation): Conversion | Impossible {
  switch (operation.type) {
    case 'RESERVE': {
      const { resources = [], source = [] } = operation.reserve
      return between(source.length > 0 ? source : resources.map(withoutReservation), resources)
    }
    case 'UNRESERVE': {
      const { resources = [] } = operation.unreserve
      return between(resources, resources.map(withoutReservation))
    }
    case 'CREATE': {
      const { volumes = [] } = operation.create
      return between(volumes.map(withoutVolume), volumes)
    }
    case 'DESTROY': {
      const { volumes = [] } = operation.destroy
      return between(volumes, volumes.map(withoutVolume))
    }
    case 'GROW_VOLUME': {
      const { volume, addition } = operation.grow_volume
      const size = amountOf(volume) + amountOf(addition)
      return between([volume, addition], [sized(volume, size)])
    }
    case 'SHRINK_VOLUME': {
      const { volume, subtract } = operation.shrink_volume
      const freed = toMilli(subtract.value)
      const rest = sized(volume, amountOf(volume) - freed)
      return between([volume], [rest, withoutVolume(sized(volume, freed))])
    }
    default:
      return { error: `${operation.type} does not change reservations or volumes` }
  }
}

/** `total`, which is not allocated to a role, after the operation; or why the operation does not fit. */
export function applied(total: Resources, operation: OfferOperation): Resources | Impossible {
  const conversion = convert(operation)
  if ('error' in conversion) return conversion
  const { from, to } = conversion
  if (!total.contains(from)) {
    return { error: `${describe(total)} does not contain ${describe(from)}` }
  }
  const rest = total.subtract(from)
  // A shared volume is counted once for each of its users.
  const shared = operation.type === 'DESTROY' ? from.shared().list() : []
  const used = shared.find(volume => rest.contains(Resources.of([volume])))
  if (used) {
    const volume = describeResource(used)
    return {
      error: `Persistent volume ${volume} cannot be removed due to additional shared copies`,
    }
  }
  return rest.add(to)
}

/** The part of an agent's resources that the agent has to store, because its `--resources` do not include it: dynamic reservations and volumes. */
export function toBeStored(total: Resources): Resources {
  return total.filter(isMade)
}

const isMade = ({ disk, reservations }: Kind): boolean =>
  disk?.persistence !== undefined || reservations.some(({ type }) => type === 'DYNAMIC')

/** A copy of the operation, with `change` applied to each of its resources. */
export function mapResources(
  operation: OfferOperation,
  change: (resource: Resource) => Resource,
): OfferOperation {
  const all = (list: readonly Resource[] | undefined) => (list ?? []).map(change)
  switch (operation.type) {
    case 'RESERVE': {
      const { resources, source = [] } = operation.reserve
      const from = source.length > 0 ? { source: all(source) } : {}
      return { ...operation, reserve: { resources: all(resources), ...from } }
    }
    case 'UNRESERVE':
      return { ...operation, unreserve: { resources: all(operation.unreserve.resources) } }
    case 'CREATE':
      return { ...operation, create: { volumes: all(operation.create.volumes) } }
    case 'DESTROY':
      return { ...operation, destroy: { volumes: all(operation.destroy.volumes) } }
    case 'GROW_VOLUME': {
      const { volume, addition } = operation.grow_volume
      return {
        ...operation,
        grow_volume: { volume: change(volume), addition: change(addition) },
      }
    }
    case 'SHRINK_VOLUME': {
      const { volume, subtract } = operation.shrink_volume
      return { ...operation, shrink_volume: { volume: change(volume), subtract } }
    }
    default:
      return operation
  }
}

/** All resources that an operation names. */
export function resourcesIn(operation: OfferOperation): readonly Resource[] {
  const all: Resource[] = []
  mapResources(operation, resource => {
    all.push(resource)
    return resource
  })
  return all
}

function between(from: readonly Resource[], to: readonly Resource[]): Conversion {
  return { from: Resources.of(from).unallocate(), to: Resources.of(to).unallocate() }
}

/** The resource without its most refined reservation. */
function withoutReservation(resource: Resource): Resource {
  return reserved(resource, reservationsOf(resource).slice(0, -1))
}

function reserved(resource: Resource, stack: ReturnType<typeof reservationsOf>): Resource {
  const { reservations: _, ...rest } = toRefinement(resource)
  return stack.length > 0 ? { ...rest, reservations: [...stack] } : rest
}

/** The disk that a volume is made of. */
function withoutVolume(resource: Resource): Resource {
  const { disk, shared: _, ...rest } = resource
  return disk?.source ? { ...rest, disk: { source: disk.source } } : rest
}

const amountOf = ({ scalar }: Resource): number => toMilli(scalar?.value ?? 0)

const sized = (volume: Resource, milli: number): Resource => ({
  ...volume,
  scalar: { value: fromMilli(milli) },
})
