// Figures of a cluster's day: samples and pieces of work go in; use and waiting times come out. Pure, so real and simulated clusters give
// comparable figures.

import { type Amounts, type Team, TEAMS } from './load.ts'

/** A snapshot of a cluster. Times count from the start of the day. */
export interface Sample {
  readonly atMs: number
  /** Resources that tasks of each team hold, idle build workers included. */
  readonly used: Readonly<Record<Team, Amounts>>
  /** Builds, instances and batch tasks that are pending. */
  readonly waiting: Readonly<Record<Team, number>>
}

/** A build, an instance of a service, or a batch task. */
export interface Work {
  readonly team: Team
  readonly needs: Amounts
  /** When it was submitted. */
  readonly wantedMs: number
  /** Start of the run that finished. If a run was preempted, the next one counts. Absent: the work still waits. */
  readonly startedMs?: number | undefined
  /** Absent: the work still waits or runs. */
  readonly endedMs?: number | undefined
  /** Total duration of preempted runs. */
  readonly lostMs?: number | undefined
}

/** A day, or its part until now, of one pool or of three partitions together. */
export interface Day {
  /** Sum of all machines. */
  readonly capacity: Amounts
  /** In the order of their times. */
  readonly samples: readonly Sample[]
  readonly works: readonly Work[]
}

/** Waiting times, from submission to start. Work that still waits counts with the time until now. */
export interface Waits {
  readonly count: number
  readonly medianMs: number
  /** The 95th percentile. */
  readonly p95Ms: number
}

export interface Figures {
  /** Mean share of the capacity that tasks held since the first sample: 0 to 1. */
  readonly use: Amounts
  /** Largest part at any sample. */
  readonly peak: Amounts
  readonly waits: Readonly<Record<Team, Waits>>
  /** Share of the used CPU time that went to preempted runs. */
  readonly lost: number
}

export function figuresOf({ capacity, samples, works }: Day): Figures {
  const nowMs = samples.at(-1)?.atMs ?? 0
  const used = mean(samples)
  const usedMs = used.cpus * (nowMs - (samples[0]?.atMs ?? 0))
  const lostMs = works.reduce((sum, { lostMs = 0, needs }) => sum + lostMs * needs.cpus, 0)
  const waitsOf = (team: Team): Waits =>
    waits(works.filter(work => work.team === team).map(work => waitOf(work, nowMs)))
  return {
    use: shareOf(used, capacity),
    peak: shareOf(peak(samples), capacity),
    waits: { builds: waitsOf('builds'), services: waitsOf('services'), batch: waitsOf('batch') },
    lost: usedMs > 0 ? lostMs / usedMs : 0,
  }
}

/** Sum over all teams. */
export function totalOf(used: Sample['used']): Amounts {
  return {
    cpus: TEAMS.reduce((sum, team) => sum + used[team].cpus, 0),
    mem: TEAMS.reduce((sum, team) => sum + used[team].mem, 0),
  }
}

export const waitOf = ({ wantedMs, startedMs }: Work, nowMs: number): number =>
  Math.max(0, (startedMs ?? nowMs) - wantedMs)

export function waits(times: readonly number[]): Waits {
  const sorted = Float64Array.from(times).sort()
  const at = (part: number): number => sorted[Math.ceil(sorted.length * part) - 1] ?? 0
  return { count: sorted.length, medianMs: at(0.5), p95Ms: at(0.95) }
}

/** Each sample holds until the next one, so samples need not come at equal intervals. */
function mean(samples: readonly Sample[]): Amounts {
  const [first] = samples
  const last = samples.at(-1)
  if (!first || !last) return { cpus: 0, mem: 0 }
  const lengthMs = last.atMs - first.atMs
  if (lengthMs === 0) return totalOf(first.used)
  let cpus = 0
  let mem = 0
  samples.forEach(({ atMs, used }, i) => {
    const total = totalOf(used)
    const share = ((samples[i + 1]?.atMs ?? atMs) - atMs) / lengthMs
    cpus += total.cpus * share
    mem += total.mem * share
  })
  return { cpus, mem }
}

function peak(samples: readonly Sample[]): Amounts {
  const totals = samples.map(({ used }) => totalOf(used))
  return {
    cpus: totals.reduce((most, { cpus }) => Math.max(most, cpus), 0),
    mem: totals.reduce((most, { mem }) => Math.max(most, mem), 0),
  }
}

const shareOf = (amounts: Amounts, capacity: Amounts): Amounts => ({
  cpus: amounts.cpus / capacity.cpus,
  mem: amounts.mem / capacity.mem,
})
