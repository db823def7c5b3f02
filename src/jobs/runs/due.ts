// Due runs of a job, and what becomes of them: on time, after downtime of the scheduler, and while an earlier run is active. Pure.

import { type CatchUp, type Job, overlapOf } from '../definition/job.ts'
import { first, next, parsePeriod, type Schedule } from '../schedule/schedule.ts'

/** How far a schedule has come. */
export interface Position {
  /** The next due time. Absent: there is none. */
  readonly nextMs?: number
  /** How many due times are left. Absent: no end. */
  readonly left?: number
}

/**
 * - `run`: now. `wait`: for the end of an earlier run. `merge`: into the run that waits already. `skip`: not at all.
 * - `untilMs`: also decides about all due times up to this one.
 */
export interface Decision {
  readonly action: 'run' | 'wait' | 'merge' | 'skip'
  readonly dueMs: number
  readonly untilMs?: number
  readonly why?: string
}

export interface Plan {
  readonly position: Position
  readonly decisions: readonly Decision[]
  /** More is due: call `planDue` again. */
  readonly isUnfinished: boolean
}

export interface Situation {
  readonly job: Job
  readonly schedule: Schedule
  readonly position: Position
  /** A run of the job is not over. */
  readonly isBusy: boolean
  /** A run waits for the end of another one. */
  readonly hasWaiting: boolean
  /** Default for jobs without `catchUp`. */
  readonly catchUp: CatchUp
  readonly nowMs: number
}

/** The most due times that are decided at once, so that a job which was forgotten for years does not block the scheduler. */
const MAX_STEPS = 1_000

export function firstPosition(schedule: Schedule, nowMs: number): Position {
  const left = schedule.kind === 'repeating' ? schedule.count : undefined
  return positionOf(left === 0 ? undefined : first(schedule, nowMs), left)
}

export function positionOf(nextMs: number | undefined, left: number | undefined): Position {
  return { ...(nextMs !== undefined && { nextMs }), ...(left !== undefined && { left }) }
}

/** Each due time uses up one repetition of the schedule, however many attempts it takes. */
export function planDue(situation: Situation): Plan {
  const { job, schedule, nowMs } = situation
  const catchUp = job.catchUp ?? situation.catchUp
  const epsilonMs = parsePeriod(job.epsilon)
  const decisions: Decision[] = []
  let { isBusy, hasWaiting } = situation
  let { nextMs, left } = situation.position
  for (let step = 0; nextMs !== undefined && nextMs <= nowMs; step++) {
    if (step === MAX_STEPS)
      return { position: positionOf(nextMs, left), decisions, isUnfinished: true }
    const isMissed = nextMs < nowMs - epsilonMs
    const decision = decide({ job, catchUp, isMissed, isBusy, hasWaiting })
    if (!decision) break
    // One decision for all that was missed, except where each due time has to be run or counted.
    const isForAll = isMissed && (catchUp === 'once' || (catchUp === 'none' && left === undefined))
    const untilMs = isForAll ? (catchUp === 'once' ? nowMs : nowMs - epsilonMs - 1) : nextMs
    add(decisions, { ...decision, dueMs: nextMs, ...(isForAll && { untilMs }) })
    isBusy ||= decision.action === 'run'
    hasWaiting ||= decision.action === 'wait'
    left = left === undefined ? undefined : left - 1
    nextMs = left === 0 ? undefined : next(schedule, untilMs)
  }
  return { position: positionOf(nextMs, left), decisions, isUnfinished: false }
}

interface Question {
  readonly job: Job
  readonly catchUp: CatchUp
  readonly isMissed: boolean
  readonly isBusy: boolean
  readonly hasWaiting: boolean
}

/** Undefined: the due time stays due until the earlier run is over. */
function decide(question: Question): Pick<Decision, 'action' | 'why'> | undefined {
  const { job, catchUp, isMissed, isBusy, hasWaiting } = question
  const overlap = overlapOf(job)
  if (isMissed && catchUp === 'none') return { action: 'skip', why: 'was found too late' }
  if (!isBusy || overlap === 'parallel') return { action: 'run' }
  if (catchUp === 'all' && (isMissed || overlap === 'queue')) return undefined
  if (overlap === 'skip') return { action: 'skip', why: 'came while an earlier run was not over' }
  return { action: hasWaiting ? 'merge' : 'wait' }
}

/** Appends a decision. Consecutive skips, or consecutive merges, are combined into one decision. */
function add(decisions: Decision[], decision: Decision): void {
  const last = decisions.at(-1)
  const isLong = decision.action === 'skip' || decision.action === 'merge'
  if (!isLong || last?.action !== decision.action || last.why !== decision.why) {
    decisions.push(decision)
    return
  }
  decisions[decisions.length - 1] = { ...last, untilMs: decision.untilMs ?? decision.dueMs }
}
