// Results of health checks, and the conditions under which an instance counts as healthy.

import { type App, toleratedFailures } from './app.ts'
import type { Health, Instance } from './instance.ts'

export interface Result {
  readonly alive: boolean
  /** Cause of a failure, for display. */
  readonly cause?: string
}

/**
 * The instance after one more result of the app's health check with this index, if the leader does
 * that check. Failures before the first success and inside the grace period are shown, but do not
 * count.
 */
export function applyCheckResult(
  app: App,
  instance: Instance,
  index: number,
  result: Result,
  nowMs: number,
): Instance {
  const before = instance.health[index]
  const graceMs = app.healthChecks[index]!.gracePeriodSeconds * 1000
  const isInGrace = nowMs < (instance.startedAtMs ?? instance.stagedAtMs) + graceMs
  const counts = before?.firstSuccessMs !== undefined || !isInGrace
  return withHealth(instance, [index], afterResult(before, result, nowMs, counts))
}

export function afterResult(
  before: Health | undefined,
  { alive, cause }: Result,
  nowMs: number,
  counts = true,
): Health {
  if (alive) {
    const firstSuccessMs = before?.firstSuccessMs ?? nowMs
    return { ...before, alive, consecutiveFailures: 0, firstSuccessMs, lastSuccessMs: nowMs }
  }
  const consecutiveFailures = (before?.consecutiveFailures ?? 0) + (counts ? 1 : 0)
  const failure = { ...before, alive, consecutiveFailures, lastFailureMs: nowMs }
  return cause === undefined ? failure : { ...failure, lastFailureCause: cause }
}

/** The instance with this result for the checks with these indexes. */
export function withHealth(
  instance: Instance,
  indexes: readonly number[],
  health: Health,
): Instance {
  const all: (Health | undefined)[] = [...instance.health]
  for (const index of indexes) all[index] = health
  return { ...instance, health: all }
}

/** Whether the instance runs, and all its health checks succeeded the last time. */
export function isHealthy(app: App, instance: Instance): boolean {
  return (
    instance.state === 'TASK_RUNNING' &&
    app.healthChecks.every((_, index) => instance.health[index]?.alive === true)
  )
}

/** Whether the instance is healthy and ready. */
export function isServing(app: App, instance: Instance): boolean {
  return instance.isReady && isHealthy(app, instance)
}

/** Whether the instance runs and has been healthy, though it may fail a check right now. */
export function wasHealthy(app: App, instance: Instance): boolean {
  return (
    instance.state === 'TASK_RUNNING' &&
    app.healthChecks.every((_, index) => instance.health[index]?.firstSuccessMs !== undefined)
  )
}

/** Since when the instance has run and passed its checks; undefined if it has not. */
export function healthySinceMs(app: App, instance: Instance): number | undefined {
  if (instance.startedAtMs === undefined || !wasHealthy(app, instance)) return undefined
  return Math.max(instance.startedAtMs, ...instance.health.map(it => it?.firstSuccessMs ?? 0))
}

/** A health check whose failures kill an instance, by its index. */
export interface KillingCheck {
  readonly index: number
  readonly maximum: number
}

/** The checks whose failures make the leader kill an instance. */
export const killingChecks = (app: App): readonly KillingCheck[] =>
  app.healthChecks.flatMap((check, index) => {
    const maximum = toleratedFailures(check)
    return maximum === undefined ? [] : [{ index, maximum }]
  })

/** The check that has failed too often in a row, if there is one. */
export function failedCheck(
  checks: readonly KillingCheck[],
  { health }: Instance,
): KillingCheck | undefined {
  return checks.find(({ index, maximum }) => (health[index]?.consecutiveFailures ?? 0) > maximum)
}
