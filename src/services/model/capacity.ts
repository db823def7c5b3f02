// How many instances an app may have at the same time, and how many have to serve meanwhile.

import { type App, isResident, isSingle, isGlobalApp } from './app.ts'

export interface Capacity {
  /** Number of instances that keep serving: no kill may change that. */
  readonly minHealthy: number
  /** Number of tasks that may run at the same time, including those that are being killed. */
  readonly maxTotal: number
}

/** Binary fractions are not exact: 1.15 times 100 is a little less than 115. */
const ROUNDING = 1e-9

export function capacity(app: App): Capacity {
  const { instances } = app
  if (isSingle(app)) return { minHealthy: 0, maxTotal: Math.min(1, instances) }
  const { minimumHealthCapacity, maximumOverCapacity } = app.upgradeStrategy
  const over = isGlobalApp(app) ? 0 : maximumOverCapacity
  return {
    minHealthy: Math.ceil(instances * minimumHealthCapacity - ROUNDING),
    maxTotal: Math.floor(instances * (1 + over) + ROUNDING),
  }
}

/**
 * Capacity during an upgrade. If as many instances have to serve as may run, none could be
 * replaced, so one more may run. Instead, one less has to serve if there must not be an extra
 * instance.
 */
export function upgradeCapacity(app: App): Capacity {
  const { minHealthy, maxTotal } = capacity(app)
  if (minHealthy < maxTotal) return { minHealthy, maxTotal }
  return isResident(app) || isGlobalApp(app) || stopsFirstForData(app)
    ? { minHealthy: Math.max(0, minHealthy - 1), maxTotal }
    : { minHealthy, maxTotal: maxTotal + 1 }
}

/** Rounding must not put a second writer beside one that was meant to stop first. */
const stopsFirstForData = ({ upgradeStrategy, container }: App): boolean =>
  upgradeStrategy.maximumOverCapacity === 0 &&
  upgradeStrategy.minimumHealthCapacity < 1 &&
  (container?.volumes ?? []).some(volume => 'mode' in volume && volume.mode === 'RW')
