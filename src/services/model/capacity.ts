// How many instances an app may have at the same time, and how many have to serve meanwhile.

import { type App, isResident, isSingle, runsEverywhere } from './app.ts'

export interface Capacity {
  /** Number of instances that keep serving: no kill may change that. */
  readonly keep: number
  /** Number of tasks that may run at the same time, including those that are being killed. */
  readonly cap: number
}

/** Binary fractions are not exact: 1.15 times 100 is a little less than 115. */
const ROUNDING = 1e-9

export function capacity(app: App): Capacity {
  const { instances } = app
  if (isSingle(app)) return { keep: 0, cap: Math.min(1, instances) }
  const { minimumHealthCapacity, maximumOverCapacity } = app.upgradeStrategy
  const over = runsEverywhere(app) ? 0 : maximumOverCapacity
  return {
    keep: Math.ceil(instances * minimumHealthCapacity - ROUNDING),
    cap: Math.floor(instances * (1 + over) + ROUNDING),
  }
}

/**
 * Capacity during an upgrade. If as many instances have to serve as may run, none could be replaced,
 * so one more may run. Instead, one less has to serve if there must not be an extra instance.
 */
export function upgradeCapacity(app: App): Capacity {
  const { keep, cap } = capacity(app)
  if (keep < cap) return { keep, cap }
  return isResident(app) || runsEverywhere(app) || stopsFirstForData(app)
    ? { keep: Math.max(0, keep - 1), cap }
    : { keep, cap: cap + 1 }
}

/** Rounding must not put a second writer beside one that was meant to stop first. */
const stopsFirstForData = ({ upgradeStrategy, container }: App): boolean =>
  upgradeStrategy.maximumOverCapacity === 0 &&
  upgradeStrategy.minimumHealthCapacity < 1 &&
  (container?.volumes ?? []).some(volume => 'mode' in volume && volume.mode === 'RW')
