// The load of a day: builds that come in waves, web services that follow their visitors, and batch jobs that can wait. Pure: the same
// seed and scale give the same day, for real tasks on three agents as for a thousand virtual machines.
//
// Numbers marked with a source are from publications; all others are assumptions, kept plain.

import { type Random, SeededRandom } from '../../src/base/random.ts'

export const TEAMS = ['builds', 'services', 'batch'] as const
export type Team = (typeof TEAMS)[number]

/** Memory in MB. */
export interface Amounts {
  readonly cpus: number
  readonly mem: number
}

export interface Scale {
  /** The load is sized for this many machines of this size. */
  readonly machines: number
  readonly machine: Amounts
  /** Length of the day. All times are scaled to it. */
  readonly dayMs: number
  /**
   * Factor by which builds and batch tasks are longer and fewer. A day of minutes needs it, because
   * real tasks take time to start. Default 1.
   */
  readonly longer?: number
  /** Factor by which tasks are larger and fewer. Default 1. */
  readonly larger?: number
}

/** Times count from the beginning of the day. */
export interface Build {
  readonly id: string
  readonly atMs: number
  readonly durationMs: number
}

export interface Service {
  readonly name: string
  /** The desired number of instances from each time on. The first time is 0. */
  readonly wanted: readonly { readonly atMs: number; readonly instances: number }[]
}

export interface Job {
  readonly id: string
  readonly atMs: number
  /** How long each of its tasks takes. They may run at the same time, or one after the other. */
  readonly tasks: readonly number[]
}

export interface Load {
  readonly dayMs: number
  /** Needs of one build, one instance and one batch task. */
  readonly needs: Readonly<Record<Team, Amounts>>
  /** In the order of their times, as are the jobs. */
  readonly builds: readonly Build[]
  readonly services: readonly Service[]
  readonly jobs: readonly Job[]
}

/** Fractions of a machine. A build mostly needs CPUs, an instance memory. */
const NEEDS: Readonly<Record<Team, Amounts>> = {
  builds: { cpus: 1 / 8, mem: 1 / 16 },
  services: { cpus: 1 / 16, mem: 1 / 8 },
  batch: { cpus: 1 / 4, mem: 1 / 4 },
}

/** Each team's mean dominant share of the cluster. */
const MEAN_SHARE: Readonly<Record<Team, number>> = { builds: 0.18, services: 0.18, batch: 0.3 }

const HOURS = 24
const MINUTES = HOURS * 60

/**
 * How many builds come in each hour, as weights: few at night, a wave in the morning and one after lunch.
 */
const BUILDS_BY_HOUR = [
  1, 1, 1, 1, 1, 1, 3, 8, 20, 32, 36, 28, 12, 24, 36, 32, 24, 14, 8, 5, 4, 3, 2, 1,
] as const

/**
 * Builds take five to ten minutes where teams look after them (CircleCI, 2020 State of Software Delivery), and far above ten in many
 * projects (Ghaleb, da Costa and Zou, "An empirical study of the long duration of continuous integration builds", 2019).
 */
const BUILD_MINUTES = { median: 8, spread: 0.8 }

/**
 * At the peak of its day, a service has 1.65 times its mean load (Robust Perception, "Do you know your peak-to-mean ratio?": 1.6 to 1.7).
 * The services are one third of the load each, and busy at different hours.
 */
const PEAK_TO_MEAN = 1.65
const SERVICES = [
  { name: 'office', peakHour: 11 },
  { name: 'api', peakHour: 15 },
  { name: 'shop', peakHour: 20 },
] as const
const STEP_MINUTES = 10

/** Batch tasks take from seconds to hours (on seven MapReduce clusters: digicoll.lib.berkeley.edu/record/137711). */
const TASK_MINUTES = { median: 90, spread: 0.8 }

/**
 * Numbers of tasks in jobs at Facebook (Zaharia and others, "Job scheduling for MapReduce"), each up to the next. They hold for a thousand
 * machines; on fewer, jobs are as much smaller.
 */
const JOB_SIZES = [
  { share: 0.58, from: 1, to: 25 },
  { share: 0.18, from: 25, to: 100 },
  { share: 0.14, from: 100, to: 400 },
  { share: 0.07, from: 400, to: 1600 },
  { share: 0.03, from: 1600, to: 6400 },
] as const
const JOB_SIZES_FOR = 1000

/** Jobs come at any hour, and twice as many with the reports of the night and during office hours. */
const JOBS_BY_HOUR = Array.from({ length: HOURS }, (_, hour) =>
  hour < 3 || (hour >= 9 && hour < 17) ? 2 : 1,
)

export function loadOf(seed: number, scale: Scale): Load {
  const { machine, dayMs, larger = 1 } = scale
  const needsOf = (team: Team): Amounts => ({
    cpus: machine.cpus * NEEDS[team].cpus * larger,
    mem: Math.floor(machine.mem * NEEDS[team].mem * larger),
  })
  return {
    dayMs,
    needs: {
      builds: needsOf('builds'),
      services: needsOf('services'),
      batch: needsOf('batch'),
    },
    builds: builds(new SeededRandom([seed, 1]), scale),
    services: services(scale),
    jobs: jobs(new SeededRandom([seed, 2]), scale),
  }
}

/** How many pieces of a team's work run at a time, on average. */
function meanRunning(team: Team, { machines, larger = 1 }: Scale): number {
  const { cpus, mem } = NEEDS[team]
  return (machines * MEAN_SHARE[team]) / (Math.max(cpus, mem) * larger)
}

/** How many pieces of work of this length fill a team's share of the day. */
function countOf(team: Team, { median, spread }: Lengths, scale: Scale): number {
  const meanMinutes = median * Math.exp(spread ** 2 / 2) * (scale.longer ?? 1)
  return Math.max(1, Math.round((meanRunning(team, scale) * MINUTES) / meanMinutes))
}

function builds(random: Random, scale: Scale): Build[] {
  const times = Array.from({ length: countOf('builds', BUILD_MINUTES, scale) }, () =>
    timeBy(BUILDS_BY_HOUR, random, scale),
  )
  return times
    .sort((a, b) => a - b)
    .map((atMs, i) => ({
      id: `build-${i + 1}`,
      atMs,
      durationMs: lengthOf(BUILD_MINUTES, random, scale),
    }))
}

function services(scale: Scale): Service[] {
  const mean = meanRunning('services', scale) / SERVICES.length
  return SERVICES.map(({ name, peakHour }) => {
    const wanted: { atMs: number; instances: number }[] = []
    for (let minute = 0; minute < MINUTES; minute += STEP_MINUTES) {
      const phase = ((minute / 60 - peakHour) / HOURS) * 2 * Math.PI
      const instances = Math.round(mean * (1 + (PEAK_TO_MEAN - 1) * Math.cos(phase)))
      if (instances === wanted.at(-1)?.instances) continue
      wanted.push({ atMs: (minute / MINUTES) * scale.dayMs, instances })
    }
    return { name, wanted }
  })
}

function jobs(random: Random, scale: Scale): Job[] {
  const found: Omit<Job, 'id'>[] = []
  for (let left = countOf('batch', TASK_MINUTES, scale); left > 0; ) {
    const size = Math.min(left, jobSize(random, scale))
    left -= size
    const tasks = Array.from({ length: size }, () => lengthOf(TASK_MINUTES, random, scale))
    found.push({ atMs: timeBy(JOBS_BY_HOUR, random, scale), tasks })
  }
  return found.sort((a, b) => a.atMs - b.atMs).map((job, i) => ({ id: `job-${i + 1}`, ...job }))
}

function jobSize(random: Random, { machines }: Scale): number {
  let place = random.next()
  const { from, to } =
    JOB_SIZES.find(({ share }) => (place -= share) < 0) ?? JOB_SIZES[JOB_SIZES.length - 1]!
  const size = from * (to / from) ** random.next()
  return Math.max(1, Math.round((size * machines) / JOB_SIZES_FOR))
}

/** A time of the day, by the weights of the hours. */
function timeBy(weights: readonly number[], random: Random, { dayMs }: Scale): number {
  const sum = weights.reduce((total, weight) => total + weight, 0)
  let place = random.next() * sum
  const hour = weights.findIndex(weight => (place -= weight) < 0)
  return Math.floor(((hour + random.next()) / HOURS) * dayMs)
}

interface Lengths {
  readonly median: number
  /** Standard deviation of the length's logarithm. */
  readonly spread: number
}

/** A length with a lognormal distribution: most are near the median, and a few take far longer. */
function lengthOf({ median, spread }: Lengths, random: Random, scale: Scale): number {
  // Box and Muller's normal distribution; 1 - next() is never 0.
  const normal = Math.sqrt(-2 * Math.log(1 - random.next())) * Math.cos(2 * Math.PI * random.next())
  const minutes = median * Math.exp(spread * normal) * (scale.longer ?? 1)
  return Math.max(1, Math.round((minutes / MINUTES) * scale.dayMs))
}
