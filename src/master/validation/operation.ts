// Validates an operation on reservations or volumes, before the check that its resources are available. The error texts are
// those of Mesos. Pure.

import { type FrameworkInfo, hasCapability } from '../../messages/framework.ts'
import type { OfferOperation } from '../../messages/operation.ts'
import type { Resource } from '../../messages/resource.ts'
import { convert } from '../../resources/conversions.ts'
import { describe, describeResource } from '../../resources/format.ts'
import { toMilli } from '../../resources/milli.ts'
import { reservationsOf } from '../../resources/reservations.ts'
import { Resources } from '../../resources/resources.ts'
import { DEFAULT_ROLE } from '../../resources/roles.ts'
import { validateResources } from '../../resources/validate.ts'
import { prefixed, rolesOf } from './framework.ts'
import { validateSingleRole, validateUse } from './resources.ts'

export interface OperationContext {
  /** Resources of the agent, not allocated to a role. */
  readonly total: Resources
  /** Resources that tasks and executors use there. */
  readonly used: readonly Resources[]
  /** The framework that asks; undefined if it is an operator. */
  readonly framework: FrameworkInfo | undefined
}

type Of<T extends OfferOperation['type']> = Extract<OfferOperation, { type: T }>

/** Why an operation is refused; undefined if it is not. The form of its resources must have been validated before. */
export function validateOperation(
  operation: OfferOperation,
  context: OperationContext,
): string | undefined {
  switch (operation.type) {
    case 'RESERVE':
      return validateReserve(operation.reserve, context.framework)
    case 'UNRESERVE':
      return validateUnreserve(operation.unreserve.resources ?? [])
    case 'CREATE':
      return validateCreate(operation.create.volumes ?? [], context)
    case 'DESTROY':
      return validateDestroy(operation.destroy.volumes ?? [], context)
    case 'GROW_VOLUME':
      return validateGrow(operation.grow_volume)
    case 'SHRINK_VOLUME':
      return validateShrink(operation.shrink_volume)
    default:
      return `${operation.type} needs a resource provider, and the agent has none`
  }
}

function validateList(list: readonly Resource[]): string | undefined {
  if (list.length === 0) return 'Invalid resources: the operation has no resources'
  const revocable = list.find(it => it.revocable && isDynamic(it))
  return prefixed(
    'Invalid resources: ',
    validateResources(list) ??
      validateUse(list) ??
      (revocable &&
        `Invalid ReservationInfo: Dynamically reserved resource ${describeResource(revocable)} ` +
          'cannot be created from revocable resources'),
  )
}

const isDynamic = (resource: Resource): boolean =>
  reservationsOf(resource).at(-1)?.type === 'DYNAMIC'

const notDynamic = (list: readonly Resource[]): string | undefined => {
  const found = list.find(it => !isDynamic(it))
  return found && `Resource ${describeResource(found)} is not dynamically reserved`
}

function validateReserve(
  { resources = [], source = [] }: Of<'RESERVE'>['reserve'],
  framework: FrameworkInfo | undefined,
): string | undefined {
  return (
    validateList(resources) ??
    (source.length > 0 ? validateSource(source, resources) : undefined) ??
    notDynamic(resources) ??
    validatePrincipal(resources, framework?.principal) ??
    (framework
      ? (first(resources, it => validateReserved(it, rolesOf(framework))) ??
        prefixed('Invalid reservation resources: ', validateSingleRole(resources, DEFAULT_ROLE)))
      : resources.some(it => it.allocation_info)
        ? 'A reserve operation was attempted with an allocated resource, but the operator API only allows reservations to be made to ' +
          'unallocated resources'
        : undefined)
  )
}

/** When a reservation is updated, `source` and `target` must be the same amounts of the same resources. */
function validateSource(source: readonly Resource[], target: readonly Resource[]) {
  const mixed = (list: readonly Resource[]): string | undefined => {
    const stacks = new Set(list.map(it => JSON.stringify(reservationsOf(it))))
    return stacks.size > 1
      ? `Mixed reservations are not supported ${describe(Resources.of(list))}`
      : undefined
  }
  const bare = (list: readonly Resource[]): Resources =>
    Resources.of(
      list.map(({ reservations: _s, reservation: _r, role: _o, allocation_info: _a, ...it }) => it),
    )
  const [from, to] = [bare(source), bare(target)]
  return (
    prefixed('Invalid source: ', validateResources(source) ?? mixed(source)) ??
    prefixed('Invalid resources: ', mixed(target)) ??
    (from.equals(to)
      ? undefined
      : 'Source and target resources should refer to identical resource quantities: ' +
        `${describe(from)} vs. ${describe(to)}`)
  )
}

function validatePrincipal(
  resources: readonly Resource[],
  principal: string | undefined,
): string | undefined {
  if (principal === undefined) return undefined
  return first(resources, resource => {
    const reserver = reservationsOf(resource).at(-1)?.principal
    if (reserver === principal) return undefined
    return reserver === undefined
      ? `A reserve operation was attempted by principal '${principal}', but there is a reserved resource in the request with no principal set`
      : `A reserve operation was attempted by authenticated principal '${principal}', which does not match a reserved resource in the ` +
          `request with principal '${reserver}'`
  })
}

/** A framework reserves for the role in which it was offered the resource. */
function validateReserved(resource: Resource, roles: readonly string[]): string | undefined {
  const reserved = reservationsOf(resource).at(-1)?.role ?? DEFAULT_ROLE
  const allocated = resource.allocation_info?.role ?? reserved
  if (allocated !== reserved) {
    return `A reserve operation was attempted for a resource with role '${reserved}', but the resource was allocated to role '${allocated}'`
  }
  return roles.includes(reserved)
    ? undefined
    : `A reserve operation was attempted for a resource allocated to role '${reserved}', but the framework only has roles ` +
        `'{ ${roles.join(', ')} }'`
}

function validateUnreserve(resources: readonly Resource[]): string | undefined {
  const volume = resources.find(it => it.disk?.persistence)
  return (
    validateList(resources) ??
    notDynamic(resources) ??
    (volume &&
      `A dynamically reserved persistent volume ${describeResource(volume)} cannot be unreserved directly. Please destroy the ` +
        'persistent volume first then unreserve the resource')
  )
}

function validateCreate(
  volumes: readonly Resource[],
  { framework, total }: OperationContext,
): string | undefined {
  return (
    validateList(volumes) ??
    prefixed('Not a persistent volume: ', first(volumes, validatePersistentVolume)) ??
    validateUnique([...total.list(), ...volumes]) ??
    (framework && first(volumes, volume => validateCreator(volume, framework)))
  )
}

function validatePersistentVolume(volume: Resource): string | undefined {
  const { disk } = volume
  if (!disk) return `Resource ${describeResource(volume)} does not have DiskInfo`
  if (!disk.persistence) return "'persistence' is not set in DiskInfo"
  if (!disk.volume) return "Expecting 'volume' to be set for persistent volume"
  return disk.volume.mode === 'RO' ? 'Read-only persistent volume not supported' : undefined
}

function validateUnique(resources: readonly Resource[]): string | undefined {
  const seen = new Set<string>()
  return first(resources, resource => {
    const id = resource.disk?.persistence?.id
    if (id === undefined) return undefined
    const key = JSON.stringify([reservationsOf(resource).at(-1)?.role, id])
    if (seen.has(key)) return `Persistence ID '${id}' is not unique`
    seen.add(key)
    return undefined
  })
}

function validateCreator(volume: Resource, framework: FrameworkInfo): string | undefined {
  if (volume.shared && !hasCapability(framework, 'SHARED_RESOURCES')) {
    return (
      `Create volume operation for '${describeResource(volume)}' has been attempted by framework '${framework.id?.value ?? ''}' with no ` +
      'SHARED_RESOURCES capability'
    )
  }
  const { principal } = framework
  const creator = volume.disk?.persistence?.principal
  if (principal === undefined || principal === creator) return undefined
  return creator === undefined
    ? `Create volume operation attempted by principal '${principal}', but there is a volume in the operation with no principal set in 'disk.persistence'`
    : `Create volume operation attempted by authenticated principal '${principal}', which does not match a volume in the operation with ` +
        `principal '${creator}' set in 'disk.persistence'`
}

function validateDestroy(
  volumes: readonly Resource[],
  { total, used }: OperationContext,
): string | undefined {
  const requested = volumes.map(volume => Resources.of([volume]).unallocate())
  return (
    validateList(volumes) ??
    prefixed('Not a persistent volume: ', first(volumes, validatePersistentVolume)) ??
    (requested.every(volume => total.contains(volume))
      ? undefined
      : 'Persistent volumes not found') ??
    (requested.some(volume => used.some(part => part.contains(volume)))
      ? 'Persistent volumes in use'
      : undefined)
  )
}

function validateGrow({ volume, addition }: Of<'GROW_VOLUME'>['grow_volume']): string | undefined {
  if (toMilli(addition.scalar?.value ?? 0) <= 0) {
    return "The size of 'GrowVolume.addition' field must be greater than zero"
  }
  if (volume.provider_id) return 'Growing a volume from a resource provider is not supported'
  const why = validateUse([volume]) ?? validatePersistentVolume(volume)
  if (why !== undefined) {
    return `Invalid persistent volume in the 'GrowVolume.volume' field: ${why}`
  }
  if (volume.shared) return 'Growing a shared persistent volume is not supported'
  const disk = convert({ type: 'DESTROY', destroy: { volumes: [volume] } })
  const more = Resources.of([addition]).unallocate()
  const alike = 'to' in disk && disk.to.add(more).kinds().length === 1
  return alike && volume.disk?.source?.type !== 'MOUNT'
    ? undefined
    : "Incompatible resources in the 'GrowVolume.volume' and 'GrowVolume.addition' fields"
}

function validateShrink({
  volume,
  subtract,
}: Of<'SHRINK_VOLUME'>['shrink_volume']): string | undefined {
  const freed = toMilli(subtract.value)
  if (freed <= 0) return "Value of 'ShrinkVolume.subtract' must be greater than zero"
  if (toMilli(volume.scalar?.value ?? 0) <= freed) {
    return "Value of 'ShrinkVolume.subtract' must be smaller than the size of 'ShrinkVolume.volume'"
  }
  if (volume.provider_id) return 'Shrinking a volume from a resource provider is not supported'
  if (volume.disk?.source?.type === 'MOUNT') {
    return 'Shrinking a volume on a MOUNT disk is not supported'
  }
  const why = validateUse([volume]) ?? validatePersistentVolume(volume)
  if (why !== undefined) {
    return `Invalid persistent volume in the 'ShrinkVolume.volume' field: ${why}`
  }
  return volume.shared ? 'Shrinking a shared persistent volume is not supported' : undefined
}

/** The first error that `check` returns for an item. */
function first<T>(list: readonly T[], check: (item: T) => string | undefined): string | undefined {
  for (const item of list) {
    const why = check(item)
    if (why !== undefined) return why
  }
  return undefined
}
