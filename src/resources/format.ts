// Prints resources and attributes as text, and as the JSON of `/state`.

import type { DiskInfo, ReservationInfo, Resource } from '../messages/resource.ts'
import type { Attribute, Labels, Range } from '../messages/values.ts'
import { fromMilli } from './milli.ts'
import { reservationsOf } from './reservations.ts'
import { Resources } from './resources.ts'

/** `[31000-32000, 33000-33000]`. */
export function formatRanges(ranges: readonly Range[], separator = ', '): string {
  return `[${ranges.map(({ begin, end }) => `${begin}-${end}`).join(separator)}]`
}

/** `{a, b}`. */
function formatItems(items: readonly string[], separator = ', '): string {
  return `{${items.join(separator)}}`
}

/** Resources in `/state`. The four names are always there, as numbers of units; ranges and sets are texts. */
export interface StateResources {
  readonly cpus: number
  readonly disk: number
  readonly gpus: number
  readonly mem: number
  readonly [name: string]: number | string
}

/** Resources for `/state`: amounts of one name are added up over all roles. Names of revocable ones end with `_revocable`. */
export function stateResources(resources: Resources): StateResources {
  const out = { cpus: 0, disk: 0, gpus: 0, mem: 0 }
  // Nearly always nothing is revocable.
  if (!resources.kinds().some(kind => kind.revocable)) addAmounts(out, resources, '')
  else {
    addAmounts(out, resources.nonRevocable(), '')
    addAmounts(out, resources.revocable(), '_revocable')
  }
  return out
}

function addAmounts(
  out: Record<string, number | string>,
  resources: Resources,
  suffix: string,
): void {
  for (const [name, milli] of resources.scalars()) out[name + suffix] = fromMilli(milli)
  for (const { name, type } of resources.kinds()) {
    if (type === 'RANGES') out[name + suffix] = formatRanges(resources.ranges(name))
    if (type === 'SET') out[name + suffix] = formatItems(resources.items(name))
  }
}

/** Reserved resources for `/state`, by role. */
export function stateReservations(resources: Resources): Record<string, StateResources> {
  return Object.fromEntries(
    [...resources.reservations()].map(([role, part]) => [role, stateResources(part)]),
  )
}

/** Attributes for `/state`: scalars as numbers, texts unchanged, ranges as text. */
export function stateAttributes(
  attributes: readonly Attribute[] | undefined,
): Record<string, number | string> {
  const out: Record<string, number | string> = {}
  for (const attribute of attributes ?? []) {
    out[attribute.name] =
      attribute.type === 'SCALAR' ? (attribute.scalar?.value ?? 0) : attributeText(attribute)
  }
  return out
}

/** The value of an attribute: `8.5`, `[1-5, 7-9]`, `{a, b}`, or its text. */
export function attributeText(
  { type, scalar, ranges, set, text }: Attribute,
  separator = ', ',
): string {
  switch (type) {
    case 'SCALAR':
      return String(scalar?.value ?? 0)
    case 'RANGES':
      return formatRanges(ranges?.range ?? [], separator)
    case 'SET':
      return formatItems(set?.item ?? [], separator)
    case 'TEXT':
      return text?.value ?? ''
  }
}

/** Resources with all their properties, for logs and errors: `cpus(allocated: a)(reservations: [(DYNAMIC,a,p)]):1; mem…`. */
export function describe(resources: Resources): string {
  return resources.isEmpty ? '{}' : resources.list().map(describeResource).join('; ')
}

/** One resource for logs and errors, as Mesos prints it. */
export function describeResource(resource: Resource): string {
  const reservations = reservationsOf(resource)
  const { name, allocation_info, disk, revocable, shared } = resource
  let text = name
  if (allocation_info?.role !== undefined) text += `(allocated: ${allocation_info.role})`
  if (reservations.length > 0) {
    text += `(reservations: [${reservations.map(r => `(${describeReservation(r)})`).join(',')}])`
  }
  if (disk) text += `[${describeDisk(disk)}]`
  if (revocable) text += '{REV}'
  if (shared) text += '<SHARED>'
  return `${text}:${resourceValue(resource)}`
}

function describeReservation({ type, role, principal, labels }: ReservationInfo): string {
  return [type, role, principal, labels && describeLabels(labels)]
    .filter(part => part !== undefined)
    .join(',')
}

function describeLabels({ labels }: Labels): string {
  const pairs = (labels ?? []).map(({ key, value }) =>
    value === undefined ? key : `${key}: ${value}`,
  )
  return `{${pairs.join(', ')}}`
}

function describeDisk({ source, persistence, volume }: DiskInfo): string {
  const parts: string[] = []
  if (source) {
    const root = source.mount?.root ?? source.path?.root
    const isCsi = source.id !== undefined || source.profile !== undefined
    const csi = `(${source.vendor ?? ''},${source.id ?? ''},${source.profile ?? ''})`
    parts.push(`${source.type}${isCsi ? csi : root === undefined ? '' : `:${root}`}`)
  }
  if (persistence) parts.push(persistence.id)
  let text = parts.join(',')
  if (volume) {
    const { host_path, container_path, mode } = volume
    text +=
      host_path === undefined
        ? `:${container_path}`
        : `:${host_path}:${container_path}:${mode.toLowerCase()}`
  }
  return text
}

/** Only the amount: `0.5`, `[1-2]`, `{a, b}`. */
function resourceValue({ scalar, ranges, set }: Resource): string {
  if (scalar) return String(scalar.value)
  if (ranges) return formatRanges(ranges.range ?? [])
  return formatItems(set?.item ?? [])
}

/**
 * Prints resources so that `parseResources` reads equal ones: `cpus:4;ports(role):[1-2]`, or JSON if the resources have
 * properties that the short form lacks (dynamic reservations, disks, allocations …).
 */
export function formatResources(resources: Resources): string {
  const list = resources.list()
  if (!list.every(isSimple)) return JSON.stringify(list)
  return list
    .map(resource => {
      const role = resource.reservations?.[0]?.role
      return `${resource.name}${role === undefined ? '' : `(${role})`}:${resourceValue(resource)}`
    })
    .join(';')
}

/** Characters that have a meaning in the short form, or are lost in it. */
const SPECIAL = /[:;,()[\]{}\s]/

function isSimple(resource: Resource): boolean {
  const { name, scalar, set, allocation_info, disk, revocable, shared, provider_id } = resource
  if (allocation_info || disk || revocable || shared || provider_id) return false
  if (name === '' || SPECIAL.test(name)) return false
  if (scalar && !/^[\d.]+$/.test(String(scalar.value))) return false
  if (set?.item?.some(item => item === '' || SPECIAL.test(item))) return false
  const [first, ...more] = resource.reservations ?? []
  if (!first) return true
  const { type, role, principal, labels } = first
  if (more.length > 0 || type !== 'STATIC' || principal !== undefined || labels) return false
  return role !== undefined && role !== '' && !SPECIAL.test(role)
}
