// What follows from the end of a run: counters, retries and backoff.

import t from 'tap'
import { type End, outcomeOf } from '../../../src/jobs/runs/outcome.ts'
import type { Run } from '../../../src/jobs/runs/run.ts'
import { HOUR, jobOf, MINUTE, runOf, START } from '../fixture.ts'

t.test('each kind of end updates the run and the job, and decides about a retry', async t => {
  const job = jobOf({ retries: 2 })
  const run = runOf({ state: 'running', attempt: 3, failures: 1, drops: 2 })
  const after = (end: End, more: Partial<Run> = {}, message = '') =>
    outcomeOf(
      job,
      { ...run, ...more },
      { end, message, nowMs: START },
      { retryMs: MINUTE, disableAfter: 0 },
    )
  const quiet = { job, triggers: false, isFinalFailure: false }
  const ended = { ...run, endedMs: START }
  const lost = { ...ended, state: 'failure', isLost: true }
  const retry = runOf({ attempt: 4, failures: 2, notBeforeMs: START + MINUTE })
  const at = '2026-01-01T00:00:00.000Z'
  t.strictSame(after('success', { isUnreported: true }), {
    run: { ...ended, state: 'success' },
    triggers: true,
    isFinalFailure: false,
    job: { ...job, successCount: 1, lastSuccess: at },
  })
  t.strictSame(after('killed', {}, 'why'), {
    ...quiet,
    run: { ...ended, state: 'killed', message: 'why' },
  })
  t.strictSame(after('failure'), { ...quiet, run: { ...ended, state: 'failure' }, retry })
  t.strictSame(after('lost'), { ...quiet, run: lost, retry })
  t.strictSame(after('dropped'), {
    ...quiet,
    run: lost,
    retry: { ...retry, failures: 1, drops: 3, notBeforeMs: START + 4_000 },
  })
  const more = { arguments: '-x', untilMs: START + HOUR }
  t.strictSame(after('failure', more).retry, { ...retry, ...more })
  t.strictSame(after('failure', { failures: 2 }), {
    run: { ...ended, state: 'failure', failures: 2 },
    job: { ...job, errorCount: 1, errorsSinceLastSuccess: 1, lastError: at },
    triggers: false,
    isFinalFailure: true,
  })
})

t.test('failures use up retries, and dropped launches only back off', t => {
  const run: Run = {
    job: 'a',
    dueMs: START,
    attempt: 0,
    failures: 0,
    drops: 0,
    roots: { a: START },
    cause: 'schedule',
    state: 'running',
    arguments: '-x',
  }
  const rules = { retryMs: MINUTE, disableAfter: 2 }
  const job = jobOf({ retries: 1, errorsSinceLastSuccess: 1, softError: true })
  const after = (end: End, changes: Partial<Run> = {}, of = job) =>
    outcomeOf(of, { ...run, ...changes }, { end, message: 'why', nowMs: START }, rules)
  t.match(after('success'), { triggers: true, job: { successCount: 1, errorsSinceLastSuccess: 0 } })
  const failed = after('failure')
  t.match(failed, {
    run: { state: 'failure', message: 'why', endedMs: START },
    retry: {
      attempt: 1,
      failures: 1,
      state: 'queued',
      notBeforeMs: START + MINUTE,
      arguments: '-x',
    },
    triggers: false,
  })
  t.equal(failed.job, job)
  const last = after('failure', { failures: 1 })
  t.match(last, { triggers: true, isFinalFailure: true, job: { disabled: true, errorCount: 1 } })
  t.notOk(last.retry)
  const pauses = [0, 1, 5, 6, 100].map(
    drops => after('dropped', { drops }).retry!.notBeforeMs! - START,
  )
  t.same(pauses, [1_000, 2_000, 32_000, 60_000, 60_000])
  t.match(after('dropped', { failures: 1 }).retry, { attempt: 1, failures: 1 })
  t.notOk(after('killed').retry)
  t.notOk(after('lost', { isUnwanted: true }).retry)
  t.end()
})
