// Operators set the weights of roles while the master runs. Such a weight overrides `--weights`, also for later masters.

import type { WeightInfo } from '../../messages/quota.ts'
import type { MasterContext } from '../state/context.ts'
import { rescindOffer } from '../offers/offers.ts'
import type { Cause } from '../registry/operations.ts'
import { validateWeight } from '../validation/quota.ts'
import { type OperatorResult, DONE, invalid } from './result.ts'

export async function updateWeights(
  m: MasterContext,
  infos: readonly WeightInfo[],
  cause: Cause,
): Promise<OperatorResult> {
  for (const info of infos) {
    const why = validateWeight(info)
    if (why !== undefined) return invalid(`Failed to validate update weights request JSON${why}`)
  }
  const weights = infos.map(({ role = '', weight }) => ({ role: role.trim(), weight }))
  if (weights.length === 0) return DONE
  if (!(await m.registry({ type: 'update_weights', weights, cause }))) return DONE
  const roles = new Set(weights.map(({ role }) => role))
  for (const role of roles) applyWeight(m, role)
  // Open offers are rescinded, so that their resources are allocated by the new weights.
  if ([...roles].some(role => isInUse(m, role))) {
    for (const offer of [...m.state.offers.values()]) rescindOffer(m, offer)
  }
  m.log.info({ roles: [...roles] }, 'weights changed')
  m.allocateSoon()
  m.changed()
  return DONE
}

/** Tells the allocator what the registry says about a role. */
export function applyWeight({ allocator, registryView }: MasterContext, role: string): void {
  allocator.setWeight(role, registryView.roleSettings.weights.get(role))
}

const isInUse = ({ state }: MasterContext, role: string): boolean =>
  [...state.frameworks.values()].some(({ active, roles }) => active && roles.has(role))
