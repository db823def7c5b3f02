// Simulated operators who change the quota guarantees and limits of roles, while frameworks lend and borrow resources.

import { seconds } from '../base/duration.ts'
import type { RegistrySnapshot } from '../master/registry/operations.ts'
import type { QuotaConfig } from '../messages/quota.ts'
import type { Cluster } from './cluster.ts'
import type { FaultContext } from './fault.ts'
import { leaderResponse } from './operator-requests.ts'

/** The standard quota: this role has this guarantee in every exploration. */
export const PROMISED = { role: 'sleepy', cpus: 2, mem: 256 } as const

const KEPT: QuotaConfig = {
  role: PROMISED.role,
  guarantees: { cpus: { value: PROMISED.cpus }, mem: { value: PROMISED.mem } },
  limits: {},
}

/** Changes the quota of a role for a while, even if the cluster is too small for it. */
export async function changeQuota({ cluster, random, note, later, pick }: FaultContext) {
  const role = pick(['a', 'b', PROMISED.role])
  const cpus = random.integer(4)
  const guarantees = cpus > 0 ? { cpus: { value: cpus } } : {}
  const limits = random.next() < 0.3 ? { cpus: { value: cpus + random.integer(3) } } : {}
  const lend = cpus === 0 || random.next() < 0.8
  note(`an operator promises ${role} ${cpus} cpus`)
  await setQuotas(cluster, [{ role, guarantees, limits, lend }])
  later(random.next() ** 2 * seconds(60), () => {
    note(`an operator takes the quota of ${role} back`)
    void setQuotas(cluster, [role === PROMISED.role ? KEPT : none(role)])
  })
}

/** Sets the standard quota. */
export const setStandardQuota = (cluster: Cluster): Promise<string | undefined> =>
  setQuotas(cluster, [KEPT])

/** Removes the standard quota. */
export const removeStandardQuota = (cluster: Cluster): Promise<string | undefined> =>
  setQuotas(cluster, [none(PROMISED.role)])

/** The quota updates that restore the standard quota and remove all other quotas. */
export function otherQuotas({ quotas = [] }: RegistrySnapshot): readonly QuotaConfig[] {
  const others = quotas.filter(({ role }) => role !== PROMISED.role)
  const kept = quotas.find(({ role }) => role === PROMISED.role)
  return [...others.map(({ role }) => none(role)), ...(kept && isAsEver(kept) ? [] : [KEPT])]
}

const isAsEver = ({ guarantees = {}, limits = {}, lend = true }: QuotaConfig): boolean =>
  guarantees['cpus']?.value === PROMISED.cpus &&
  guarantees['mem']?.value === PROMISED.mem &&
  Object.keys(limits).length === 0 &&
  lend

const none = (role: string): QuotaConfig => ({ role, guarantees: {}, limits: {} })

export const setQuotas = (
  cluster: Cluster,
  quota_configs: readonly QuotaConfig[],
): Promise<string | undefined> =>
  leaderResponse(cluster, '/api/v1', {
    type: 'UPDATE_QUOTA',
    update_quota: { force: true, quota_configs },
  })
