// Validates quotas and weights, independently of the cluster state. The error texts are those of
// Mesos. Pure.

import type { QuotaConfig, QuotaRequest, WeightInfo } from '../../messages/quota.ts'
import type { LimitScalar } from '../../messages/values.ts'
import { validateRole } from '../../resources/roles.ts'
import { validateResources } from '../../resources/validate.ts'

type Amounts = Readonly<Record<string, LimitScalar>>

/** In megabytes. */
const EXABYTE = 1024 ** 4
const TRILLION = 1e12

export function validateQuotaConfig(config: QuotaConfig): string | undefined {
  const { role, guarantees = {}, limits = {}, lend } = config
  if (role.includes('/')) return `Updating quota on nested role '${role}' is not supported yet`
  const invalid = validateRole(role)
  const why =
    (invalid && `Invalid 'QuotaConfig.role': ${invalid}`) ??
    tooLarge('guarantees', guarantees) ??
    tooLarge('limits', limits) ??
    negative('guarantee', guarantees) ??
    negative('limit', limits) ??
    beyondLimits(guarantees, limits) ??
    ('ports' in guarantees || 'ports' in limits
      ? 'Ports have no quota, only amounts such as cpus, mem and disk'
      : undefined) ??
    (lend === false && Object.keys(guarantees).length === 0
      ? "'QuotaConfig.lend' applies to guarantees, and none are set"
      : undefined)
  return why && `Invalid QuotaConfig: ${why}`
}

function tooLarge(field: 'guarantees' | 'limits', amounts: Amounts): string | undefined {
  for (const [name, { value }] of Object.entries(amounts)) {
    const isOfBytes = name === 'mem' || name === 'disk'
    const max = isOfBytes ? EXABYTE : TRILLION
    if (value <= max) continue
    const words = isOfBytes ? `1 exabyte (${EXABYTE})` : `1 trillion (${TRILLION})`
    const hint = value === Number.POSITIVE_INFINITY ? `; leave out '${name}' for no limit` : ''
    return `Invalid 'QuotaConfig.${field}': {'${name}': ${value}} is invalid: values greater than ${words} are not supported${hint}`
  }
  return undefined
}

function negative(what: string, amounts: Amounts): string | undefined {
  for (const [name, { value }] of Object.entries(amounts)) {
    if (value < 0)
      return `Invalid ${what} configuration {'${name}': ${value}}: Negative values not supported`
  }
  return undefined
}

function beyondLimits(guarantees: Amounts, limits: Amounts): string | undefined {
  const isWithin = Object.entries(guarantees).every(
    ([name, { value }]) => value <= (limits[name]?.value ?? Number.POSITIVE_INFINITY),
  )
  return isWithin
    ? undefined
    : `'QuotaConfig.guarantees' ${inBraces(guarantees)} is not contained within the 'QuotaConfig.limits' ${inBraces(limits)}`
}

const inBraces = (amounts: Amounts): string =>
  `{ ${Object.entries(amounts)
    .map(([name, { value }]) => `${name}: ${value}`)
    .join(', ')} }`

/** Why a quota request in the older form (SET_QUOTA) is invalid; undefined if it is valid. */
export function validateQuotaRequest({ role, guarantee = [] }: QuotaRequest): string | undefined {
  const invalid = validateResources(guarantee)
  if (invalid !== undefined) return `QuotaInfo with invalid resource: ${invalid}`
  if (role === undefined) return 'QuotaInfo must specify a role'
  const wrong = validateRole(role)
  if (wrong !== undefined) return `QuotaInfo with invalid role: ${wrong}`
  if (guarantee.length === 0) return "QuotaInfo with empty 'guarantee'"
  const names = new Set<string>()
  for (const {
    name,
    type,
    reservation,
    reservations = [],
    disk,
    revocable,
    ...rest
  } of guarantee) {
    const isReserved = reservation || reservations.length > 0 || (rest.role ?? '*') !== '*'
    if (isReserved) return 'QuotaInfo must not contain any ReservationInfo'
    if (disk) return 'QuotaInfo must not contain DiskInfo'
    if (revocable) return 'QuotaInfo must not contain RevocableInfo'
    if (type !== 'SCALAR') return 'QuotaInfo must not include non-scalar resources'
    if (names.has(name)) return `QuotaInfo contains duplicate resource name '${name}'`
    names.add(name)
  }
  return undefined
}

export function validateWeight({ role = '', weight }: WeightInfo): string | undefined {
  const name = role.trim()
  const invalid = validateRole(name)
  if (invalid !== undefined) return `: Invalid role '${name}': ${invalid}`
  if (weight > 0) return undefined
  return ` for role '${name}': Invalid weight '${weight}': Weights must be positive`
}
