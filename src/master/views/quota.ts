// Serializes the quota of roles.

import type { QuotaConfig } from '../../messages/quota.ts'
import type { MasterContext } from '../state/context.ts'

/** As `QuotaStatus` of the v1 API: `configs`, and `infos` for programs that know only guarantees. */
export function quotasOf({ registryView }: MasterContext): object {
  const configs = [...registryView.roleSettings.quotas.values()]
  if (configs.length === 0) return {}
  const infos = configs.map(({ role, guarantees = {} }) => ({
    role,
    guarantee: Object.entries(guarantees).map(([name, scalar]) => ({
      name,
      type: 'SCALAR',
      scalar,
    })),
  }))
  return { infos, configs }
}

/** As in `/roles`. */
export function plainQuota(
  { registryView }: MasterContext,
  role: string,
): { readonly guarantee: object; readonly limit: object } {
  const config = registryView.roleSettings.quotas.get(role)
  return { guarantee: plain(config?.guarantees), limit: plain(config?.limits) }
}

const plain = (amounts: QuotaConfig['limits'] = {}): object =>
  Object.fromEntries(Object.entries(amounts).map(([name, { value }]) => [name, value]))
