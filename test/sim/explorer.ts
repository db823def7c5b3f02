// What `npm run sim -- log` and `npm run sim -- services` share: their options, the run of many seeds, and what is printed about it.

import { some, whole } from '../options.ts'
import { exploreSeeds } from './seeds.ts'

/** What one run of a simulation is asked for. */
export interface Run<Kind> {
  readonly seed: number
  readonly minutes?: number
  readonly seconds?: number
  readonly kinds?: readonly Kind[]
  readonly level?: 'debug' | 'info'
  readonly lines?: number
}

interface Report {
  readonly seed: number
  readonly problems: readonly string[]
  readonly virtualMs: number
  readonly events: number
  readonly transcript: readonly string[]
}

export interface Simulation<Kind extends string, Result extends Report> {
  /** The word behind `npm run sim --`. */
  readonly name: string
  /** The option that says how long faults strike. */
  readonly unit: 'minutes' | 'seconds'
  /** A progress line is printed after this many seeds. */
  readonly everySeeds: number
  readonly simulate: (run: Run<Kind>) => Promise<Result>
  /** Lines about all runs together. */
  readonly describe: (reports: readonly Result[]) => string
}

export interface Exploration<Kind> {
  readonly seed: number
  readonly seeds: number
  readonly jobs: number
  readonly lines: number
  /** In the simulation's unit; 0: each seed chooses. */
  readonly length: number
  readonly kinds: readonly Kind[] | undefined
  readonly debug: boolean
}

/** For `parseArgs`. Each simulation adds the option of its unit. */
export const EXPLORATION_OPTIONS = {
  seed: { type: 'string', default: '1' },
  seeds: { type: 'string', default: '1' },
  jobs: { type: 'string', default: '1' },
  lines: { type: 'string', default: '300' },
  kinds: { type: 'string' },
  debug: { type: 'boolean', default: false },
} as const

export const explorationHelp = (unit: string): string => `\
  --seed     the first seed; default 1
  --seeds    how many, from there on; default 1
  --jobs     processes that explore at the same time; default 1
  --${unit}  virtual ${unit} under faults, each; default: each seed chooses
  --kinds    of faults, with commas between; default: each seed chooses
  --lines    how many of the last events a failure shows; default 300
  --debug    with debug records in them`

type Values = Readonly<Record<'seed' | 'seeds' | 'jobs' | 'lines', string>> & {
  readonly kinds?: string
  readonly debug: boolean
}

/** Throws an `Error` that says which option is wrong. */
export function explorationOf<Kind extends string>(
  values: Values,
  length: number,
  kinds: readonly Kind[],
): Exploration<Kind> {
  return {
    seed: whole(values, 'seed', 0),
    seeds: whole(values, 'seeds', 1),
    jobs: whole(values, 'jobs', 1),
    lines: whole(values, 'lines', 1),
    length,
    kinds: values.kinds === undefined ? undefined : some(kinds, 'kinds', values.kinds),
    debug: values.debug,
  }
}

/** Runs all seeds, or those before a Ctrl-C, and resolves to the exit status. */
export async function exploreAll<Kind extends string, Result extends Report>(
  { name, unit, everySeeds, simulate, describe }: Simulation<Kind, Result>,
  { seed: first, seeds: count, jobs, lines, length, kinds, debug }: Exploration<Kind>,
): Promise<number> {
  const startedMs = performance.now()
  const reports: Result[] = []
  const failed: number[] = []
  const seconds = (): number => (performance.now() - startedMs) / 1_000
  const pace = (): string => `${((reports.length * 60) / seconds()).toFixed(1)} seeds/min`
  const runOf = (seed: number): Run<Kind> => ({
    seed,
    ...(length > 0 && { [unit]: length }),
    ...(kinds && { kinds }),
  })

  /** Runs a failed seed again to get its transcript: writing transcripts costs more than the runs themselves. */
  async function showFailure({ seed, problems }: Result): Promise<void> {
    const again = await simulate({ ...runOf(seed), lines, level: debug ? 'debug' : 'info' })
    console.log(`${again.transcript.join('\n')}\n\nseed ${seed}: FAILED`)
    for (const problem of problems) console.log(`  ${problem}`)
    const more = `${length > 0 ? ` --${unit}=${length}` : ''}${kinds ? ` --kinds='${kinds.join()}'` : ''}`
    console.log(`Replay: npm run sim -- ${name} --seed=${seed}${more} --lines=100000 --debug`)
  }

  async function done(report: Result): Promise<void> {
    const isProgress = reports.push({ ...report, transcript: [] }) % everySeeds === 0
    if (report.problems.length > 0) failed.push(report.seed)
    if (isProgress) console.log(`${reports.length} seeds, ${failed.length} failed (${pace()})`)
    if (report.problems.length > 0) await showFailure(report)
  }

  await exploreSeeds({ first, count, jobs, command: [name], of: runOf, explore: simulate, done })
  const hours = (sumOf(reports, 'virtualMs') / 3_600_000).toFixed(1)
  console.log(`
${reports.length} seeds, ${hours} virtual hours, ${sumOf(reports, 'events')} events
${describe(reports)}
in ${seconds().toFixed(0)} s (${pace()})
failed: ${failed.sort((a, b) => a - b).join(', ') || 'none'}`)
  return failed.length > 0 ? 1 : 0
}

export const sumOf = <Key extends string>(
  reports: readonly Readonly<Record<Key, number>>[],
  key: Key,
): number => reports.reduce((sum, report) => sum + report[key], 0)

/** Adds up the counts of each name: `crash 3, pause 1`. */
export function tally(counts: readonly (readonly [string, number])[]): string {
  const sums = new Map<string, number>()
  for (const [name, count] of counts) sums.set(name, (sums.get(name) ?? 0) + count)
  return [...sums].map(([name, count]) => `${name} ${count}`).join(', ') || 'none'
}
