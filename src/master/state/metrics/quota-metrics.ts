// The metrics of roles with a quota: `allocator/mesos/quota/roles/<role>/resources/<resource>/…`, as in Mesos.

import type { NamedGauge } from '../../../actors/metrics.ts'
import { fromMilli } from '../../../resources/milli.ts'
import { isWithinRole } from '../../../resources/roles.ts'
import type { Allocator } from '../../allocator/allocator.ts'
import type { Registry } from '../../registry/registry.ts'
import type { MasterState } from '../state.ts'

interface QuotaSources {
  readonly state: Pick<MasterState, 'offers'>
  readonly registry: Registry
  readonly allocator: Pick<Allocator, 'consumed'>
}

const HELP = {
  guarantee: 'Quota guarantee of the role.',
  limit: 'Quota limit of the role.',
  consumed: 'Resources that the role uses or has reserved.',
  offered_or_allocated: 'Resources that the role uses, has reserved or is offered.',
} as const

/** Each role with its guarantees and limits, what it uses or has reserved, and what it is offered besides. */
export function* quotaMetrics({
  state,
  registry,
  allocator,
}: QuotaSources): IterableIterator<NamedGauge> {
  for (const [role, { guarantees = {}, limits = {} }] of registry.roleSettings.quotas) {
    const consumed = allocator.consumed(role)
    const offers = [...state.offers.values()].filter(offer => isWithinRole(offer.role, role))
    for (const name of new Set([...Object.keys(guarantees), ...Object.keys(limits)])) {
      const prefix = `allocator/mesos/quota/roles/${role}/resources/${name}`
      const guarantee = guarantees[name]
      const limit = limits[name]
      const used = fromMilli(consumed.get(name) ?? 0)
      const offered = offers.reduce(
        (sum, { resources }) => sum + resources.unreserved().get(name),
        0,
      )
      const about = (what: keyof typeof HELP) => ({
        name: `allocator/mesos/quota_${what}`,
        labels: { role, resource: name },
        help: HELP[what],
        ...((name === 'mem' || name === 'disk') && { unit: 'megabytes' as const }),
      })
      if (guarantee) yield [`${prefix}/guarantee`, guarantee.value, about('guarantee')]
      if (limit) yield [`${prefix}/limit`, limit.value, about('limit')]
      yield [`${prefix}/consumed`, used, about('consumed')]
      yield [`${prefix}/offered_or_allocated`, used + offered, about('offered_or_allocated')]
    }
  }
}
