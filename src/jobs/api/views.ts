// The JSON representations of jobs and runs.

import type { Job } from '../definition/job.ts'
import { showJob } from '../definition/show-job.ts'
import { MAX_BACKLOG } from '../runs/due.ts'
import { shownSchedule } from '../runs/jobs.ts'
import { DISABLED_MESSAGE } from '../runs/overlap.ts'
import { hasTask, isOpen, type Run, taskIdOf } from '../runs/run.ts'
import { next, timeText } from '../schedule/schedule.ts'
import type { ApiContext } from './context.ts'

export const jobView = ({ jobState }: ApiContext, job: Job): object =>
  showJob(job, shownSchedule(jobState, job))

/** `fresh`, `success` or `failure`: how the last run ended. */
export function statusOf({ lastSuccess, lastError }: Job): string {
  if (lastSuccess === '' && lastError === '') return 'fresh'
  return Date.parse(lastSuccess || '1970') >= Date.parse(lastError || '1970')
    ? 'success'
    : 'failure'
}

/** `idle`, `queued` or `2 running`. */
export function stateOf({ jobState }: ApiContext, { name }: Job): string {
  const open = jobState.openOf(name)
  const running = open.filter(hasTask).length
  if (running > 0) return `${running} running`
  return open.length > 0 ? 'queued' : 'idle'
}

/**
 * Chronos has neither `nextRun` (in the job's time zone) nor `reason` (why a run has not started).
 */
export function summaryOf(context: ApiContext, job: Job): object {
  const { nextMs } = context.jobState.positionOf(job.name)
  const zone = context.jobState.scheduleOf(job.name)?.zone ?? 'UTC'
  const waiting = context.jobState.openOf(job.name).find(run => !hasTask(run))
  return {
    name: job.name,
    status: statusOf(job),
    state: stateOf(context, job),
    schedule: shownSchedule(context.jobState, job) ?? '',
    parents: job.parents ?? [],
    disabled: job.disabled,
    ...(nextMs !== undefined && !job.disabled && { nextRun: timeText(nextMs, zone) }),
    ...(waiting && { reason: waitingReason(context, job, waiting, zone) }),
  }
}

/** What `embed=runs` adds to a summary. */
export function runsSummaryOf(context: ApiContext, job: Job): object {
  const [last] = context.jobState
    .runsOf(job.name)
    .filter(run => run.agentId !== undefined && !isOpen(run))
    .toSorted((a, b) => (b.endedMs ?? 0) - (a.endedMs ?? 0))
  const isKilled = last && (last.state === 'killed' || last.isUnwanted === true)
  const isLatest = (last?.endedMs ?? 0) > Date.parse(job.lastSuccess || '1970')
  return { missedRuns: missedRuns(context, job), lastRunKilled: Boolean(isKilled && isLatest) }
}

/** How many runs in a row were skipped or still wait, since the last one that got a task. */
function missedRuns(context: ApiContext, { name, disabled }: Job): number {
  if (disabled) return 0
  const schedule = context.jobState.scheduleOf(name)
  const dueTimes = (fromMs: number | undefined, untilMs: number): number => {
    let count = 0
    for (let ms = fromMs; ms !== undefined && ms <= untilMs && count < MAX_BACKLOG; count++) {
      ms = schedule && next(schedule, ms)
    }
    return count
  }
  const runs = context.jobState.runsOf(name)
  const missed = runs
    .slice(runs.findLastIndex(({ agentId }) => agentId !== undefined) + 1)
    .filter(run => run.cause !== 'manual' && run.attempt === 0 && run.message !== DISABLED_MESSAGE)
    .map(({ state, dueMs, untilMs = dueMs }) =>
      state === 'waiting' ? dueTimes(dueMs, untilMs) : 1,
    )
  // With `catchUp: all`, due times get no run while an earlier one is open.
  const overdue = dueTimes(context.jobState.positionOf(name).nextMs, context.nowMs())
  return missed.reduce((sum, count) => sum + count, overdue)
}

/** The times of the next runs, in the job's time zone. */
export function nextRunTimes(
  { jobState }: ApiContext,
  { name, disabled }: Job,
  limit: number,
): string[] {
  const schedule = jobState.scheduleOf(name)
  const { nextMs, left = Infinity } = jobState.positionOf(name)
  const times: string[] = []
  if (!schedule || disabled) return times
  for (let ms = nextMs; ms !== undefined && times.length < Math.min(limit, left); ) {
    times.push(timeText(ms, schedule.zone))
    ms = next(schedule, ms)
  }
  return times
}

function waitingReason(context: ApiContext, job: Job, run: Run, zone: string): string {
  const { notBeforeMs = 0, state } = run
  if (state === 'waiting') return 'Waiting for an earlier run to finish'
  if (notBeforeMs > context.nowMs()) {
    return `The next attempt is at ${timeText(notBeforeMs, zone).replace(/\.\d+/, '')}`
  }
  if (!context.isConnected) return 'The scheduler is not connected to the master'
  const unrunnable = context.whyNoAgent(job)
  if (unrunnable !== undefined) return unrunnable
  const { cpus, mem, disk, constraints } = job
  const constraintText = constraints.map(constraint => constraint.join(' ')).join(', ')
  const needs = `${cpus} CPUs, ${mem} MiB of memory and ${disk} MiB of disk`
  return `No offer has ${needs} yet${constraintText === '' ? '' : `, with the constraints ${constraintText}`}`
}

const STATUS = {
  waiting: 'Idle',
  queued: 'Idle',
  launched: 'Running',
  running: 'Running',
  success: 'Success',
  failure: 'Fail',
  killed: 'Fail',
  skipped: 'Skipped',
} as const

/** An entry of `taskStatHistory`. Beyond Chronos' fields it says why and where the run ended. */
export function runView({ jobState }: ApiContext, run: Run): object {
  const zone = jobState.scheduleOf(run.job)?.zone ?? 'UTC'
  const { startedMs, endedMs, agentId = '', host, message, elements = 0 } = run
  const hasDuration = startedMs !== undefined && endedMs !== undefined
  return {
    taskId: taskIdOf(run),
    jobName: run.job,
    slaveId: agentId,
    startTime: startedMs === undefined ? 'N/A' : shortTime(startedMs),
    endTime: endedMs === undefined ? 'N/A' : shortTime(endedMs),
    duration: hasDuration ? durationText(endedMs - startedMs) : 'N/A',
    status: STATUS[run.state],
    numElementsProcessed: elements,
    due: timeText(run.dueMs, zone),
    attempt: run.attempt,
    cause: run.cause,
    ...(run.untilMs !== undefined && { until: timeText(run.untilMs, zone) }),
    ...(host !== undefined && { host }),
    ...(message !== undefined && { message }),
  }
}

/** `03/01/24 02:15:00`, in UTC. */
function shortTime(ms: number): string {
  const [, year, month, day, time] = /^..(..)-(..)-(..)T(.{8})/.exec(new Date(ms).toISOString())!
  return `${month}/${day}/${year} ${time}`
}

/** `1h2m3s` */
function durationText(ms: number): string {
  const seconds = Math.round(ms / 1_000)
  const hours = Math.floor(seconds / 3_600)
  const minutes = Math.floor((seconds % 3_600) / 60)
  const text = `${hours > 0 ? `${hours}h` : ''}${hours + minutes > 0 ? `${minutes}m` : ''}`
  return `${text}${seconds % 60}s`
}

/** The latest runs that have or had a task, the newest first. */
export function historyOf({ jobState, historyLimit }: ApiContext, name: string): Run[] {
  const runs = jobState.runsOf(name).filter(({ agentId }) => agentId !== undefined)
  return runs.toReversed().slice(0, historyLimit)
}

/** Milliseconds from due time to end, for the retained successful runs, in ascending order. */
export function durationsOf({ jobState }: ApiContext, name: string): number[] {
  return jobState
    .runsOf(name)
    .filter(run => run.state === 'success')
    .map(({ dueMs, endedMs = dueMs }) => endedMs - dueMs)
    .sort((a, b) => a - b)
}
