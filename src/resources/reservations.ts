// Converts between the two forms of reservations. Before Mesos 1.4 a resource had one reservation: the field `role`, and the field
// `reservation` if it was dynamic. Since then reservations can be refined, and a resource has a stack of them, `reservations`.
// Inside this program only the stack is used.

import type { ReservationInfo, Resource } from '../messages/resource.ts'
import { DEFAULT_ROLE } from './roles.ts'

const NONE: readonly ReservationInfo[] = Object.freeze([])

/** The stack of reservations of a resource in either form. Empty if the resource is unreserved. */
export function reservationsOf(resource: Resource): readonly ReservationInfo[] {
  if (resource.reservations !== undefined && resource.reservations.length > 0) {
    return resource.reservations
  }
  const { role, reservation } = resource
  if (role === undefined || role === DEFAULT_ROLE) return NONE
  return reservation
    ? [{ type: 'DYNAMIC', role, ...withoutUndefined(reservation) }]
    : [{ type: 'STATIC', role }]
}

function withoutUndefined(reservation: ReservationInfo): ReservationInfo {
  const { principal, labels } = reservation
  return {
    ...(principal === undefined ? undefined : { principal }),
    ...(labels === undefined ? undefined : { labels }),
  }
}

/**
 * The old form, for a framework without the capability RESERVATION_REFINEMENT. Undefined if the resource has refined
 * reservations: the old form has no place for them, so such a resource is not offered to that framework.
 */
export function toPreRefinement(resource: Resource): Resource | undefined {
  const stack = reservationsOf(resource)
  if (stack.length > 1) return undefined
  const { reservations: _stack, reservation: _old, role: _role, ...rest } = resource
  const top = stack[0]
  if (!top) return { ...rest, role: DEFAULT_ROLE }
  const role = top.role ?? DEFAULT_ROLE
  return top.type === 'DYNAMIC'
    ? { ...rest, role, reservation: withoutUndefined(top) }
    : { ...rest, role }
}

/** The resource in the new form. Returns the resource itself if it has that form already. */
export function toRefinement(resource: Resource): Resource {
  if (resource.role === undefined && resource.reservation === undefined) return resource
  const stack = reservationsOf(resource)
  const { reservations: _stack, reservation: _old, role: _role, ...rest } = resource
  return stack.length === 0 ? rest : { ...rest, reservations: [...stack] }
}

/**
 * The resource in the new form, plus the fields of the old form if they can express the same reservation. Both old and new operator tools can read
 * this.
 */
export function toBothForms(resource: Resource): Resource {
  const old = toPreRefinement(resource)
  const { reservations } = resource
  return old && reservations?.length ? { ...old, reservations } : (old ?? resource)
}
