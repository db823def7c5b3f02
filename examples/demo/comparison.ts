// The figures of the shared and the partitioned cluster, with their definitions, for the page and
// the table. Pure.

import type { Amounts, Team } from './load.ts'
import type { Day, Figures, Sample } from './measures.ts'
import { figuresOf } from './measures.ts'
import type { Needed, Partitions } from './needed.ts'
import { sumOf } from './replay.ts'

export interface Side {
  readonly capacity: Amounts
  readonly samples: readonly Sample[]
  readonly figures: Figures
}

export interface Comparison {
  /** The machines and tasks that are compared. */
  readonly title: string
  readonly dayMs: number
  readonly partitions: Partitions
  readonly shared: Side
  readonly partitioned: Side
  /** Set at the end of a day on many machines. With three machines it would be too coarse. */
  readonly needed?: Needed | undefined
}

export const sideOf = (day: Day): Side => ({
  capacity: day.capacity,
  samples: day.samples,
  figures: figuresOf(day),
})

export interface Row {
  readonly name: string
  readonly shared: string
  readonly partitioned: string
  readonly definition: string
}

const WAITS: Readonly<Record<Team, { readonly name: string; readonly definition: string }>> = {
  builds: {
    name: 'Builds wait',
    definition: 'Time from submitting a build until it runs: median and 95th percentile.',
  },
  services: { name: 'Instances wait', definition: 'The same for instances of web services.' },
  batch: {
    name: 'Batch tasks wait',
    definition: 'The same for batch tasks, until the start of the run that is not preempted.',
  },
}

export function rowsOf({ shared, partitioned, partitions, needed }: Comparison): Row[] {
  const row = (name: string, definition: string, of: (side: Side) => string): Row => ({
    name,
    shared: of(shared),
    partitioned: of(partitioned),
    definition,
  })
  const waits = (team: Team) =>
    row(WAITS[team].name, WAITS[team].definition, ({ figures: { waits: all } }) =>
      all[team].count === 0 ? '-' : `${timeText(all[team].medianMs)}, ${timeText(all[team].p95Ms)}`,
    )
  const machines = sumOf(partitions)
  return [
    row('CPUs in use', 'Mean over the day so far, as requested by tasks.', side =>
      percent(side.figures.use.cpus),
    ),
    row('Memory in use', 'The same for memory.', side => percent(side.figures.use.mem)),
    waits('builds'),
    waits('services'),
    waits('batch'),
    row(
      'Work done twice',
      'Share of CPU time that was lost because tasks on borrowed resources were preempted.',
      side => percent(side.figures.lost),
    ),
    {
      name: 'Machines',
      shared: String(machines),
      partitioned: `${machines}: ${listOf(partitions)}`,
      definition:
        'The partitions are sized with full knowledge of the day: services get their peak demand, and the others wait ' +
        'as little as possible in all.',
    },
    ...(needed ? [neededRow(needed)] : []),
  ]
}

const neededRow = ({ pool, partitions }: Needed): Row => ({
  name: 'Machines needed',
  shared: String(pool),
  partitioned: `${sumOf(partitions)}: ${listOf(partitions)}`,
  definition:
    'The work of the day is replayed on fewer and fewer machines. The smallest number counts with which no median and no 95th ' +
    'percentile of any team is longer than with the partitions above. This is a model, without idle workers, start times and fragmentation of ' +
    'machines: compare the waiting times above before you rely on it.',
})

const listOf = ({ builds, services, batch }: Partitions): string =>
  `${builds} + ${services} + ${batch}`

/** The conclusion as prose. Undefined until the day is over. */
export function verdictOf({ needed, shared, partitioned }: Comparison): string | undefined {
  if (!needed) return undefined
  const apart = sumOf(needed.partitions)
  const fewer = 1 - needed.pool / apart
  const more = apart / needed.pool - 1
  const difference = shared.figures.use.cpus / partitioned.figures.use.cpus - 1
  return (
    `For the same waiting times, one pool needs ${percent(fewer)} fewer machines than three partitions in the model, so each machine does ` +
    `${percent(more)} more. On equally many machines, ${percent(difference)} more CPUs are in use: both sides get the same work, and ` +
    'use differs only by what is still undone or done twice. The paper on Mesos (NSDI 2011) reports 10 % more CPUs and 17 % more ' +
    'memory in use.'
  )
}

export const percent = (part: number): string =>
  Number.isFinite(part) ? `${(part * 100).toFixed(Math.abs(part) < 0.1 ? 1 : 0)} %` : '-'

/** Formats a duration in a suitable unit. */
export function timeText(ms: number): string {
  const [seconds, minutes, hours] = [ms / 1_000, ms / 60_000, ms / 3_600_000]
  if (seconds < 10) return `${seconds.toFixed(1)} s`
  if (seconds < 100) return `${seconds.toFixed(0)} s`
  return minutes < 100 ? `${minutes.toFixed(0)} min` : `${hours.toFixed(1)} h`
}
