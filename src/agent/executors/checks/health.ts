// Derives a task's health from the successive results of its health check. Pure.

export interface HealthState {
  /** Failures in a row, without those of the grace period. */
  readonly failures: number
  /** The health that was reported last; undefined before the first report. */
  readonly healthy: boolean | undefined
}

export const UNKNOWN_HEALTH: HealthState = { failures: 0, healthy: undefined }

export interface HealthRule {
  /** How many failures in a row end the task. */
  readonly consecutiveFailures: number
}

export interface HealthReport {
  readonly healthy: boolean
  /** Whether the task is to be killed as unhealthy. */
  readonly kills: boolean
}

/**
 * Enters one more result. `inGrace`: the grace period is not over; failures do not count in it before the task has been healthy once.
 * Good health is reported when it is new, failures each time.
 */
export function afterResult(
  { failures, healthy }: HealthState,
  succeeded: boolean,
  inGrace: boolean,
  { consecutiveFailures }: HealthRule,
): { readonly state: HealthState; readonly report: HealthReport | undefined } {
  if (succeeded) {
    const report = healthy === true ? undefined : { healthy: true, kills: false }
    return { state: { failures: 0, healthy: true }, report }
  }
  if (inGrace && healthy === undefined) return { state: { failures, healthy }, report: undefined }
  const now = failures + 1
  return {
    state: { failures: now, healthy: false },
    report: { healthy: false, kills: now >= consecutiveFailures },
  }
}
