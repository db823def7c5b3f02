// Validates a framework's description of itself. The error texts are those of Mesos, because users search for them. Pure.

import type { OfferConstraints } from '../../messages/constraint.ts'
import { type FrameworkInfo, hasCapability } from '../../messages/framework.ts'
import { whyTooLarge } from '../../messages/size.ts'
import { validateRoles } from '../../resources/roles.ts'

const MAX_ID_LENGTH = 255
/** The largest number of seconds that fits into 64 bits of nanoseconds: 292 years. */
const MAX_TIMEOUT_SECONDS = 9_223_372_036

/** Validates an id. Agents use ids as names of directories, so ids must be valid names. */
export function validateId(id: string): string | undefined {
  if (id === '') return 'ID must not be empty'
  if (isLongerThan(MAX_ID_LENGTH, id)) {
    return `ID must not be greater than ${MAX_ID_LENGTH} characters`
  }
  if (id === '.' || id === '..') return `'${id}' is disallowed`
  for (let i = 0; i < id.length; i++) {
    const code = id.charCodeAt(i)
    if (code < 0x20 || code === 0x7f || code === SLASH || code === BACKSLASH) {
      return `'${id}' contains invalid characters`
    }
  }
  return undefined
}

/** Compares the length in bytes of UTF-8, up to three for each unit of a string: names of directories are limited in bytes. */
function isLongerThan(limit: number, text: string): boolean {
  return (
    text.length > limit ||
    (text.length * 3 > limit && new TextEncoder().encode(text).length > limit)
  )
}

const SLASH = 0x2f
const BACKSLASH = 0x5c

/** The roles that a framework subscribes to: `roles` if it has the capability MULTI_ROLE, otherwise `role`. */
export function rolesOf(info: FrameworkInfo): readonly string[] {
  return hasCapability(info, 'MULTI_ROLE') ? (info.roles ?? []) : [info.role ?? '*']
}

/** Why a framework cannot subscribe like this; undefined if it can. */
export function validateFramework(
  info: FrameworkInfo,
  rules: { readonly rootSubmissions: boolean; readonly roles?: ReadonlySet<string> | undefined },
): string | undefined {
  const roles = rolesOf(info)
  const others = rules.roles ? roles.filter(role => !rules.roles!.has(role)) : []
  return (
    validateRoleFields(info, roles) ??
    validateFrameworkId(info) ??
    validateOfferFilters(info) ??
    validateFailoverTimeout(info) ??
    prefixed('FrameworkInfo ', whyTooLarge('framework', info)) ??
    (others.length > 0
      ? `Roles ${listed(new Set(others))} are not present in the master's --roles`
      : undefined) ??
    (info.user === 'root' && !rules.rootSubmissions
      ? `User 'root' is not allowed to run frameworks without --root_submissions set`
      : undefined)
  )
}

/**
 * Why a FrameworkInfo cannot change like this; undefined if it can. `strict` is for UPDATE_FRAMEWORK, and refuses a new user
 * or checkpoint; SUBSCRIBE keeps the old values instead.
 */
export function validateChange(
  before: FrameworkInfo,
  after: FrameworkInfo,
  { strict }: { readonly strict: boolean },
): string | undefined {
  if (before.principal !== after.principal) {
    return "Changing framework's principal is not allowed."
  }
  if (!strict) return undefined
  if (before.user !== after.user) {
    return (
      "Updating 'FrameworkInfo.user' is unsupported; attempted to update from " +
      `'${before.user}' to '${after.user}'`
    )
  }
  const [from, to] = [before.checkpoint ?? false, after.checkpoint ?? false]
  if (from !== to) {
    return (
      "Updating 'FrameworkInfo.checkpoint' is unsupported; attempted to update from " +
      `'${from}' to '${to}'`
    )
  }
  return undefined
}

function validateRoleFields(info: FrameworkInfo, roles: readonly string[]): string | undefined {
  const multiRole = hasCapability(info, 'MULTI_ROLE')
  if (multiRole && info.role !== undefined) {
    return "'FrameworkInfo.role' must not be set when the framework is MULTI_ROLE capable"
  }
  if (!multiRole && info.roles && info.roles.length > 0) {
    return "'FrameworkInfo.roles' must not be set when the framework is not MULTI_ROLE capable"
  }
  const twice = roles.filter((role, i) => roles.indexOf(role) < i)
  if (twice.length > 0) {
    return `'FrameworkInfo.roles' contains duplicate items: ${listed(new Set(twice))}`
  }
  const invalid = validateRoles(roles)
  if (invalid === undefined) return undefined
  return multiRole
    ? `'FrameworkInfo.roles' contains invalid role: ${invalid}`
    : `'FrameworkInfo.role' is not a valid role: ${invalid}`
}

function validateFrameworkId({ id }: FrameworkInfo): string | undefined {
  const invalid = id && id.value !== '' ? validateId(id.value) : undefined
  return invalid
}

function validateOfferFilters({ offer_filters: filters = {} }: FrameworkInfo): string | undefined {
  for (const { min_allocatable_resources: least } of Object.values(filters)) {
    for (const { quantities = {} } of least?.quantities ?? []) {
      const amounts = Object.entries(quantities)
      if (amounts.length === 0) return 'Resource quantities must contain at least one quantity'
      const negative = amounts.find(([, { value }]) => value < 0)
      if (negative) {
        return `Invalid resource quantity for '${negative[0]}': Negative values not supported`
      }
    }
  }
  return undefined
}

/** A negative timeout is accepted, as in Mesos, and counts as 0. */
function validateFailoverTimeout({
  failover_timeout: timeout = 0,
}: FrameworkInfo): string | undefined {
  return Math.abs(timeout) < MAX_TIMEOUT_SECONDS
    ? undefined
    : `The framework failover_timeout (${timeout}) is invalid`
}

export function validateSuppressed(
  info: FrameworkInfo,
  suppressed: readonly string[],
): string | undefined {
  const roles = rolesOf(info)
  const foreign = suppressed.filter(role => !roles.includes(role))
  return foreign.length === 0
    ? undefined
    : `Suppressed roles ${listed(foreign)} are not contained in the set of roles`
}

export function validateConstrainedRoles(
  info: FrameworkInfo,
  { role_constraints: byRole = {} }: OfferConstraints,
): string | undefined {
  const roles = rolesOf(info)
  const foreign = Object.keys(byRole).find(role => !roles.includes(role))
  return foreign === undefined
    ? undefined
    : `Offer constraints specify \`role_constraints\` for a role '${foreign}'` +
        'not contained in the set of roles'
}

const listed = (items: Iterable<string>): string => `{ ${[...items].join(', ')} }`

export function prefixed(prefix: string, problem: string | undefined): string | undefined {
  return problem === undefined ? undefined : prefix + problem
}
