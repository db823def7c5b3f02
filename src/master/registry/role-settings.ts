// The registry's settings for roles: quotas, weights, and pending releases of reservations.

import type { QuotaConfig } from '../../messages/quota.ts'
import type { RegistrySnapshot, RoleWeight } from './operations.ts'

export class RoleSettings {
  /** Quotas by role. Each has a guarantee or a limit. */
  readonly quotas = new Map<string, QuotaConfig>()
  /** Weights by role. Roles that are missing here have the weight of the flag `--weights`, or 1. */
  readonly weights = new Map<string, number>()
  /**
   * By disconnected agent: the roles whose reservations and volumes are released when it
   * reregisters.
   */
  readonly pendingReleases = new Map<string, readonly string[]>()

  restore({ quotas = [], weights = [], giving_back = [] }: RegistrySnapshot): void {
    this.updateQuota(quotas)
    this.updateWeights(weights)
    for (const { agent_id, roles } of giving_back) this.pendingReleases.set(agent_id.value, roles)
  }

  /** Only the fields that are in use, so that older masters can read a registry without them. */
  snapshot(): Pick<RegistrySnapshot, 'quotas' | 'weights' | 'giving_back'> {
    const { quotas, weights, pendingReleases } = this
    return {
      ...(quotas.size > 0 && { quotas: [...quotas.values()] }),
      ...(weights.size > 0 && {
        weights: Array.from(weights, ([role, weight]) => ({ role, weight })),
      }),
      ...(pendingReleases.size > 0 && {
        giving_back: Array.from(pendingReleases, ([value, roles]) => ({
          agent_id: { value },
          roles: [...roles],
        })),
      }),
    }
  }

  updateQuota(configs: readonly QuotaConfig[]): boolean {
    let changed = false
    for (const config of configs) {
      if (isEmpty(config)) changed = this.quotas.delete(config.role) || changed
      else {
        this.quotas.set(config.role, config)
        changed = true
      }
    }
    return changed
  }

  updateWeights(weights: readonly RoleWeight[]): boolean {
    let changed = false
    for (const { role, weight } of weights) {
      changed ||= this.weights.get(role) !== weight
      this.weights.set(role, weight)
    }
    return changed
  }

  addPendingRelease(agentIds: readonly string[], role: string): boolean {
    let changed = false
    for (const id of agentIds) {
      const roles = this.pendingReleases.get(id) ?? []
      if (roles.includes(role)) continue
      this.pendingReleases.set(id, [...roles, role])
      changed = true
    }
    return changed
  }

  clearPendingRelease(agentId: string): boolean {
    return this.pendingReleases.delete(agentId)
  }
}

const isEmpty = ({ guarantees = {}, limits = {} }: QuotaConfig): boolean =>
  Object.keys(guarantees).length === 0 && Object.keys(limits).length === 0
