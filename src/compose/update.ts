// `deploy.update_config`: the order in which instances are replaced, and what happens on failure.

import { MAX_FAILURES, MIN_READY_SECONDS, ON_EVERY_AGENT } from '../services/model/app.ts'
import type { Draft } from './draft.ts'
import type { Field, Reader } from './fields.ts'
import type { Notes } from './notes.ts'

const RETRIES =
  'the scheduler retries a failed instance, and the update continues when it is healthy. With --deployment_max_failures it rolls back'

export function readUpdate(field: Field, { upgrade }: Draft, reader: Reader): void {
  const { notes } = reader
  let ratio: Field | undefined
  upgrade.place = { line: field.line, path: field.path }
  reader.each(field, {
    parallelism: at => (upgrade.parallelism = reader.integer(at)),
    order: at => (upgrade.order = reader.oneOf(at, 'start-first', 'stop-first')),
    failure_action: at => {
      const action = reader.oneOf(at, 'continue', 'pause', 'rollback')
      if (action === 'rollback') upgrade.rollsBack = true
      else if (action !== undefined) notes.warn(at, `has no effect as '${action}': ${RETRIES}`)
    },
    max_failure_ratio: at => {
      ratio = at
      upgrade.maxFailureRatio = reader.number(at)
      if ((upgrade.maxFailureRatio ?? 0) > 1) notes.error(at, 'must be between 0 and 1')
    },
    monitor: at => (upgrade.monitorSeconds = reader.seconds(at)),
    delay: at =>
      notes.warn(
        at,
        "has no effect: the next instance is replaced when the last one is healthy and has run for the time in 'monitor'",
      ),
  })
  if (ratio && !upgrade.rollsBack) {
    notes.warn(ratio, "has no effect without 'failure_action: rollback'")
  }
}

export const isGlobal = ({ labels }: Draft): boolean => labels[ON_EVERY_AGENT] === 'true'

/** The labels that make the scheduler monitor new instances and roll a failed update back. */
export function updateLabels({ upgrade, instances = 1 }: Draft): Record<string, string> {
  const { rollsBack, maxFailureRatio = 0, monitorSeconds } = upgrade
  // 0.29 * 100 is a little less than 29.
  const tolerated = Math.floor(maxFailureRatio * instances + 1e-9)
  return {
    ...(rollsBack && { [MAX_FAILURES]: String(tolerated) }),
    ...(monitorSeconds !== undefined && {
      [MIN_READY_SECONDS]: String(Math.ceil(monitorSeconds)),
    }),
  }
}

export interface UpgradeNeeds {
  /** The service has a named volume, which only one instance can use at a time. */
  readonly hasVolume: boolean
  /** A new instance would compete with an old one for a port or for data. */
  readonly isExclusive: boolean
}

/** Clamps a share to 0…1. Callers round it so that the scheduler arrives at whole instances. */
const share = (part: number): number => Math.min(1, Math.max(0, part))

/** By default instances are replaced one by one, and the new one starts first where it can. */
export function upgradeStrategyOf(
  draft: Draft,
  instances: number,
  { hasVolume, isExclusive }: UpgradeNeeds,
  notes: Notes,
): { readonly minimumHealthCapacity: number; readonly maximumOverCapacity: number } {
  const { parallelism = 1, order, place } = draft.upgrade
  const isInPlace = hasVolume || isGlobal(draft)
  if (place && isInPlace && order === 'start-first') {
    const why = hasVolume ? 'one instance uses a volume at a time' : 'each agent runs one instance'
    notes.warn(place, `cannot start the new instance first: ${why}`)
  }
  if (place && isGlobal(draft) && parallelism > 1) {
    notes.warn(
      place,
      "updates a global service on one agent at a time, or with 'parallelism: 0' on all",
    )
  }
  // For these services the scheduler reads this as "stop one at a time", whatever their number.
  if (isInPlace && (parallelism === 1 || (isGlobal(draft) && parallelism > 1))) {
    return { minimumHealthCapacity: 1, maximumOverCapacity: 0 }
  }
  const count = Math.max(1, instances)
  const batchShare = (parallelism || count) / count
  if (isInPlace || (order === undefined ? isExclusive : order === 'stop-first')) {
    return {
      minimumHealthCapacity: share(Math.floor((1 - batchShare) * 1e6) / 1e6),
      maximumOverCapacity: 0,
    }
  }
  return { minimumHealthCapacity: 1, maximumOverCapacity: share(Math.ceil(batchShare * 1e6) / 1e6) }
}
