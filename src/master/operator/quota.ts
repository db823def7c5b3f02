// Operators set what roles are guaranteed and how much they may use. A quota holds for a top-level role and all roles below it.

import type { QuotaConfig, QuotaRequest } from '../../messages/quota.ts'
import { toMilli } from '../../resources/milli.ts'
import {
  addQuantities,
  covers,
  formatQuantities,
  type Quantities,
  subtractQuantities,
} from '../../resources/quantities.ts'
import { Resources } from '../../resources/resources.ts'
import { isWithinRole } from '../../resources/roles.ts'
import type { MasterContext } from '../state/context.ts'
import { rescindOffer } from '../offers/offers.ts'
import type { Cause } from '../registry/operations.ts'
import { validateQuotaConfig, validateQuotaRequest } from '../validation/quota.ts'
import { type OperatorResult, conflict, DONE, invalid } from './result.ts'

export interface QuotaUpdate {
  readonly force?: boolean | undefined
  readonly quota_configs?: readonly QuotaConfig[] | undefined
}

/**
 * Replaces the quota of several roles, or of none if one is refused. `force`: accept limits below current use, and guarantees above the cluster's
 * capacity.
 */
export async function updateQuota(
  m: MasterContext,
  { force = false, quota_configs: configs = [] }: QuotaUpdate,
  cause: Cause,
): Promise<OperatorResult> {
  for (const config of configs) {
    const why = validateQuotaConfig(config)
    if (why !== undefined) return invalid(why)
  }
  if (!force) {
    for (const config of configs) {
      const why = validateAboveUsage(m, config)
      if (why !== undefined) return invalid(`Invalid QuotaConfig: ${why}`)
    }
    const why = validateCapacity(m, configs)
    if (why !== undefined)
      return invalid(`Invalid QuotaConfig: total${why} (use 'force' flag to bypass this check)`)
  }
  await write(m, configs, cause)
  return DONE
}

/** The older form, for roles that have no quota yet: the guarantee is also the limit. */
export async function setQuota(
  m: MasterContext,
  request: QuotaRequest,
  cause: Cause,
): Promise<OperatorResult> {
  const { force = false, role = '', guarantee = [] } = request
  const taken = m.registryView.roleSettings.quotas.has(role)
    ? `Cannot set quota for role '${role}' which already has quota`
    : undefined
  const why = validateQuotaRequest(request) ?? taken
  if (why !== undefined) return invalid(`Failed to validate set quota request: ${why}`)
  if (role.includes('/'))
    return invalid(`Setting quota on nested role '${role}' is not supported yet`)
  const amounts = Object.fromEntries(
    guarantee.map(({ name, scalar }) => [name, { value: scalar?.value ?? 0 }]),
  )
  const config: QuotaConfig = { role, guarantees: amounts, limits: amounts }
  const wrong = validateQuotaConfig(config)
  if (wrong !== undefined) return invalid(wrong)
  const overcommitted = force ? undefined : validateCapacity(m, [config])
  if (overcommitted !== undefined) {
    return conflict(
      `Quota guarantees overcommit the cluster (use 'force' to bypass this check): Total${overcommitted}`,
    )
  }
  await write(m, [config], cause)
  return DONE
}

/** Undefined if the role has no quota. */
export async function removeQuota(
  m: MasterContext,
  role: string,
  cause: Cause,
): Promise<OperatorResult | undefined> {
  if (!m.registryView.roleSettings.quotas.has(role)) return undefined
  await write(m, [{ role }], cause)
  return DONE
}

export const hasNoQuota = (role: string): OperatorResult =>
  invalid(`Failed to remove quota: Role '${role}' has no quota set`)

/** A limit below what the role uses would be broken from the start. */
function validateAboveUsage(m: MasterContext, { role, limits }: QuotaConfig): string | undefined {
  const consumed = m.allocator.consumed(role)
  const allowed = amountsOf(limits)
  if (isWithin(consumed, allowed)) return undefined
  return (
    `Role '${role}' is already consuming '${formatQuantities(consumed)}'; this is more than the requested limits ` +
    `'${formatQuantities(allowed)}' (use 'force' flag to bypass this check)`
  )
}

/**
 * Checks the guarantees against the cluster's capacity. Disconnected agents count, since most are soon back, and so do agents that a new master still
 * expects.
 */
function validateCapacity(m: MasterContext, configs: readonly QuotaConfig[]): string | undefined {
  const quotas = new Map(m.registryView.roleSettings.quotas)
  for (const config of configs) quotas.set(config.role, config)
  let guaranteed: Quantities = new Map()
  for (const { guarantees } of quotas.values()) {
    guaranteed = addQuantities(guaranteed, amountsOf(guarantees))
  }
  const totals = [...m.state.agents.values()].map(({ total }) => total)
  for (const info of m.state.recoveredAgents.values()) totals.push(Resources.of(info.resources))
  const capacity = Resources.sum(totals).nonRevocable().scalars()
  if (covers(capacity, guaranteed)) return undefined
  return ` quota guarantees '${formatQuantities(guaranteed)}' exceed cluster capacity '${formatQuantities(capacity)}'`
}

async function write(
  m: MasterContext,
  configs: readonly QuotaConfig[],
  cause: Cause,
): Promise<void> {
  if (configs.length === 0) return
  await m.registry({ type: 'update_quota', configs: [...configs], cause })
  const roles = new Set(configs.map(({ role }) => role))
  for (const role of roles) applyQuota(m, role)
  for (const role of roles) rescindForQuota(m, role)
  m.log.info({ roles: [...roles] }, 'quota changed')
  m.allocateSoon()
  m.changed()
}

/** Tells the allocator what the registry says about a role. */
export function applyQuota({ allocator, registryView }: MasterContext, role: string): void {
  const config = registryView.roleSettings.quotas.get(role)
  allocator.setQuota(
    role,
    config && {
      guarantees: amountsOf(config.guarantees),
      limits: amountsOf(config.limits),
      lends: config.lend ?? true,
    },
  )
}

/**
 * Rescinds offers made before a quota change: the role's own if they could exceed its limits, and
 * those of other roles until its guarantee can be met.
 */
function rescindForQuota(m: MasterContext, role: string): void {
  const config = m.registryView.roleSettings.quotas.get(role)
  if (!config) return
  const [limits, guarantees] = [amountsOf(config.limits), amountsOf(config.guarantees)]
  const offers = [...m.state.offers.values()]
  const own = offers.filter(offer => isWithinRole(offer.role, role))
  let held = m.allocator.consumed(role)
  for (const { resources } of own) held = addQuantities(held, resources.unreserved().scalars())
  for (const offer of own) {
    if (isWithin(held, limits)) break
    held = subtractQuantities(held, offer.resources.unreserved().scalars())
    rescindOffer(m, offer)
  }
  for (const offer of offers) {
    if (covers(held, guarantees)) break
    if (own.includes(offer)) continue
    held = addQuantities(held, offer.resources.unreserved().scalars())
    rescindOffer(m, offer)
  }
}

/** In thousandths. A limit of 0 is kept. */
const amountsOf = (amounts: QuotaConfig['limits'] = {}): Quantities =>
  new Map(Object.entries(amounts).map(([name, { value }]) => [name, toMilli(value)]))

/** Whether no amount is larger than its limit. What has no limit may be of any size. */
const isWithin = (amounts: Quantities, limits: Quantities): boolean =>
  [...limits].every(([name, milli]) => (amounts.get(name) ?? 0) <= milli)
