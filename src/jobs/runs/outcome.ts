// What follows from the end of a run: the job's counters, and possibly a retry. Pure.

import { backoffMs } from '../../base/backoff.ts'
import type { Job } from '../definition/job.ts'
import type { Run } from './run.ts'

/**
 * `lost`: the task is unreachable or gone with its agent, and may come back. `dropped`: as far as
 * the cluster knows, it never started.
 */
export type End = 'success' | 'failure' | 'lost' | 'killed' | 'dropped'

export interface RetryPolicy {
  /** Delay before a retry. */
  readonly retryMs: number
  /** Consecutive final failures after which a job is disabled; 0 means never. */
  readonly disableAfter: number
}

export interface Outcome {
  readonly run: Run
  readonly job: Job
  readonly retry?: Run
  /** Whether dependent jobs are triggered. */
  readonly triggers: boolean
  /** All attempts are used up. */
  readonly isFinalFailure: boolean
}

const DROP_BACKOFF = { firstMs: 1_000, maxMs: 60_000 }

export function outcomeOf(
  job: Job,
  run: Run,
  { end, message, nowMs }: { readonly end: End; readonly message: string; readonly nowMs: number },
  { retryMs, disableAfter }: RetryPolicy,
): Outcome {
  const { isUnreported: _, ...rest } = run
  const isLost = end === 'dropped' || end === 'lost'
  const ended: Run = {
    ...rest,
    state: isLost ? 'failure' : end,
    ...(isLost && { isLost }),
    endedMs: nowMs,
    ...(message !== '' && { message }),
  }
  const unchanged = { run: ended, job, triggers: false, isFinalFailure: false }
  const atText = new Date(nowMs).toISOString()
  if (end === 'success') {
    const { successCount } = job
    const counters = {
      successCount: successCount + 1,
      errorsSinceLastSuccess: 0,
      lastSuccess: atText,
    }
    return { ...unchanged, job: { ...job, ...counters }, triggers: true }
  }
  if (end === 'killed' || run.isUnwanted) return unchanged
  if (end === 'dropped') {
    // Nothing ran, so this uses no retry. The backoff keeps a broken agent from getting thousands
    // of tasks.
    const pauseMs = backoffMs(DROP_BACKOFF, run.drops)
    return { ...unchanged, retry: { ...nextAttempt(run, nowMs + pauseMs), drops: run.drops + 1 } }
  }
  if (run.failures < job.retries) {
    const retry = { ...nextAttempt(run, nowMs + retryMs), failures: run.failures + 1 }
    return { ...unchanged, retry }
  }
  const consecutive = job.errorsSinceLastSuccess + 1
  const disables = disableAfter > 0 && consecutive >= disableAfter
  const counters = {
    errorCount: job.errorCount + 1,
    errorsSinceLastSuccess: consecutive,
    lastError: atText,
    disabled: job.disabled || disables,
  }
  const failed = { ...job, ...counters }
  return { run: ended, job: failed, triggers: job.softError, isFinalFailure: true }
}

/** The next attempt at the same due time. */
function nextAttempt(run: Run, notBeforeMs: number): Run {
  const { job, dueMs, attempt, cause, roots, failures, untilMs } = run
  return {
    job,
    dueMs,
    cause,
    roots,
    failures,
    notBeforeMs,
    drops: 0,
    attempt: attempt + 1,
    state: 'queued',
    ...(run.arguments !== undefined && { arguments: run.arguments }),
    ...(untilMs !== undefined && { untilMs }),
  }
}
