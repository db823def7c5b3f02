// The kind of a resource: all its properties except the amount. Only amounts of the same kind may be added.
//
// A kind has a key, a string that contains all these properties. Kinds with equal keys are the same. The key is computed once, and
// entries that are computed from others share their kind, so most comparisons compare a string with itself.

import type { DiskInfo, ReservationInfo, Resource } from '../messages/resource.ts'
import type { ResourceProviderID } from '../messages/ids.ts'
import { reservationsOf } from './reservations.ts'
import { DEFAULT_ROLE } from './roles.ts'

export type KindType = 'SCALAR' | 'RANGES' | 'SET'

/** All properties of a resource except its amount. */
export class Kind {
  readonly key: string
  readonly name: string
  readonly type: KindType
  /** The role to which the resource is offered or allocated, if any. */
  readonly allocationRole: string | undefined
  /** The stack of reservations, the most refined one last. Empty if the resource is unreserved. */
  readonly reservations: readonly ReservationInfo[]
  readonly disk: DiskInfo | undefined
  readonly revocable: boolean
  readonly shared: boolean
  readonly providerId: ResourceProviderID | undefined
  /**
   * The size, in thousandths, of a resource that exists only as a whole: a persistent volume, a mount or block disk, or any
   * shared resource. Such resources are counted; their sizes are never added or split. Undefined for all others.
   */
  readonly wholeMilli: number | undefined
  #allocated: Map<string, Kind> | undefined
  #unallocated: Kind | undefined

  constructor(parts: Omit<Partial<KindParts>, 'name' | 'type'> & Pick<KindParts, 'name' | 'type'>) {
    this.name = parts.name
    this.type = parts.type
    this.allocationRole = parts.allocationRole
    this.reservations = parts.reservations ?? []
    this.disk = parts.disk
    this.revocable = parts.revocable ?? false
    this.shared = parts.shared ?? false
    this.providerId = parts.providerId
    this.wholeMilli = parts.wholeMilli
    this.key = keyOf(this)
  }

  /** The role for which the resource is reserved; `*` if it is unreserved. */
  get reservationRole(): string {
    return this.reservations[this.reservations.length - 1]?.role ?? DEFAULT_ROLE
  }

  get isReserved(): boolean {
    return this.reservations.length > 0
  }

  /** The same kind, allocated to `role` (undefined: not allocated). Made once for each role. */
  allocatedTo(role: string | undefined): Kind {
    if (role === this.allocationRole) return this
    if (role === undefined) {
      this.#unallocated ??= new Kind({ ...this.#parts(), allocationRole: undefined })
      return this.#unallocated
    }
    this.#allocated ??= new Map()
    let kind = this.#allocated.get(role)
    if (!kind) {
      kind = new Kind({ ...this.#parts(), allocationRole: role })
      this.#allocated.set(role, kind)
    }
    return kind
  }

  #parts(): KindParts {
    return {
      name: this.name,
      type: this.type,
      allocationRole: this.allocationRole,
      reservations: this.reservations,
      disk: this.disk,
      revocable: this.revocable,
      shared: this.shared,
      providerId: this.providerId,
      wholeMilli: this.wholeMilli,
    }
  }
}

interface KindParts {
  readonly name: string
  readonly type: KindType
  readonly allocationRole: string | undefined
  readonly reservations: readonly ReservationInfo[]
  readonly disk: DiskInfo | undefined
  readonly revocable: boolean
  readonly shared: boolean
  readonly providerId: ResourceProviderID | undefined
  readonly wholeMilli: number | undefined
}

/** A cache of the kinds that have only a name and an allocation, since most resources are of these kinds. */
const plain = new Map<string, Kind>()

/** Limits the cache, because frameworks can invent any number of names. Kinds that are dropped from it stay valid. */
const MAX_PLAIN = 4096

/** The kind of a v1 resource, which must not be of type TEXT. `milli` is its scalar in thousandths. */
export function kindOf(resource: Resource, milli: number): Kind {
  const { name, allocation_info, disk, revocable, shared, provider_id } = resource
  const type = resource.type as KindType
  const reservations = reservationsOf(resource)
  const allocationRole = allocation_info?.role
  const isPlain =
    reservations.length === 0 &&
    disk === undefined &&
    revocable === undefined &&
    shared === undefined &&
    provider_id === undefined
  if (!isPlain) {
    return new Kind({
      name,
      type,
      allocationRole,
      reservations,
      disk,
      revocable: revocable !== undefined,
      shared: shared !== undefined,
      providerId: provider_id,
      wholeMilli: isWhole(resource) ? milli : undefined,
    })
  }
  const key = plainKey(name, type, allocationRole)
  let kind = plain.get(key)
  if (!kind) {
    if (plain.size >= MAX_PLAIN) plain.clear()
    kind = new Kind({ name, type, allocationRole })
    plain.set(key, kind)
  }
  return kind
}

function isWhole({ disk, shared }: Resource): boolean {
  if (shared !== undefined || disk?.persistence !== undefined) return true
  const source = disk?.source
  if (!source) return false
  // A raw disk without an id is a pool of storage, from which disks of any size are made. So it can be split.
  return (
    source.type === 'MOUNT' ||
    source.type === 'BLOCK' ||
    (source.type === 'RAW' && source.id !== undefined)
  )
}

function plainKey(name: string, type: KindType, allocationRole: string | undefined): string {
  const start = type === 'SCALAR' ? name : `${name}\0${type}`
  return allocationRole === undefined ? start : `${start}\0\0${allocationRole}`
}

function keyOf(kind: Kind): string {
  let key = plainKey(kind.name, kind.type, kind.allocationRole)
  if (kind.isReserved) key += `\0r${kind.reservations.map(canonical).join()}`
  // As in Mesos, `disk.volume` is ignored: it says how one task mounts a volume, not which one.
  if (kind.disk) key += `\0d${canonical({ ...kind.disk, volume: undefined })}`
  if (kind.revocable) key += '\0v'
  if (kind.shared) key += '\0s'
  if (kind.providerId) key += `\0p${canonical(kind.providerId.value)}`
  if (kind.wholeMilli !== undefined) key += `\0w${kind.wholeMilli}`
  return key
}

/** JSON with sorted keys and labels, so that equal values give equal texts in whatever order they were written. */
export function canonical(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(canonical).join()}]`
  if (typeof value !== 'object' || value === null) return JSON.stringify(value) ?? 'null'
  const fields = Object.entries(value)
    .filter(([, field]) => field !== undefined)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([key, field]) => {
      const text =
        key === 'labels' && Array.isArray(field)
          ? `[${field.map(canonical).sort().join()}]`
          : canonical(field)
      return `${JSON.stringify(key)}:${text}`
    })
  return `{${fields.join()}}`
}
