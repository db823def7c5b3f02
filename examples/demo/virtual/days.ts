// The same virtual day twice: on one pool, and on three partitions of as many machines. Each has a thread of its own.

import { Worker, workerData, parentPort } from 'node:worker_threads'
import { hours } from '../../../src/base/duration.ts'
import { type Comparison, type Side, sideOf } from '../comparison.ts'
import { type Load, loadOf, type Scale } from '../load.ts'
import { cut, machinesNeeded, type Partitions } from '../needed.ts'
import { VirtualCluster } from './cluster.ts'

export interface DaysOptions {
  readonly seed: number
  readonly scale: Scale
  /** Called repeatedly with the results so far. */
  readonly show: (comparison: Comparison) => void
  /** Gets a line about the progress now and then. */
  readonly log: (text: string) => void
}

/** Work is twice as large as with real tasks, so that there is half as much to simulate. */
export const virtualScale = (machines: number): Scale => ({
  machines,
  machine: { cpus: 16, mem: 65_536 },
  dayMs: hours(24),
  larger: 2,
})

/** Number of samples in a day. */
const SAMPLES = 288
/** Figures cost more than a sample, because they cover all work so far. */
const SAMPLES_PER_FIGURES = 12
/** A line about the progress comes after this many figures, each of which is about one hour. */
const HOURS_PER_LINE = 3

interface Part {
  readonly seed: number
  readonly scale: Scale
  readonly partitions: Partitions
  readonly isShared: boolean
  /** As in `VirtualOptions`. */
  readonly machines?: number
}

type Report = (side: Side) => void

/** Plays a day in this thread. Resolves with the last report. */
export async function playDay(part: Part, report: Report): Promise<Side> {
  const { seed, scale } = part
  const cluster = await VirtualCluster.start({ ...part, load: loadOf(seed, scale) })
  for (let sample = 1; sample <= SAMPLES; sample++) {
    await cluster.advance(scale.dayMs / SAMPLES)
    if (sample % SAMPLES_PER_FIGURES === 0) report(sideOf(cluster.day))
  }
  return sideOf(cluster.day)
}

/** Runs in a worker thread: simulates the day given in `workerData`. */
export async function playDayInThread(): Promise<void> {
  // oxlint-disable-next-line unicorn/require-post-message-target-origin -- this is no window
  await playDay(workerData as Part, side => parentPort?.postMessage(side))
}

/** V8 collects young objects less often with more space for them, and a simulation makes little else. */
const MEMORY = { maxYoungGenerationSizeMb: 192, maxOldGenerationSizeMb: 4_096 }

/** `program`: the file of this program, which calls `playDayInThread` in all threads but the first. */
export async function runVirtualDays(
  { seed, scale, show, log }: DaysOptions,
  program: string,
  signal: AbortSignal,
): Promise<Comparison> {
  const load = loadOf(seed, scale)
  const partitions = cut(load, scale)
  const sides: { shared?: Side; partitioned?: Side } = {}
  const present = (): Comparison | undefined => {
    const { shared, partitioned } = sides
    const title = `${scale.machines.toLocaleString('en')} virtual machines`
    return shared && partitioned && { title, dayMs: scale.dayMs, partitions, shared, partitioned }
  }
  const played = { shared: 0, partitioned: 0 }
  const play = (name: 'shared' | 'partitioned', part: Part): Promise<void> =>
    inThread(program, part, signal, side => {
      sides[name] = side
      const hour = ++played[name]
      const isBehind = hour === Math.min(played.shared, played.partitioned)
      if (isBehind && hour % HOURS_PER_LINE === 0) log(`${hour} of 24 hours are played.`)
      const comparison = present()
      if (comparison) show(comparison)
    })
  await Promise.all([
    play('shared', { seed, scale, partitions, isShared: true }),
    play('partitioned', { seed, scale, partitions, isShared: false }),
  ])
  const comparison = withNeeded(present()!, load, scale)
  show(comparison)
  return comparison
}

export const withNeeded = (comparison: Comparison, load: Load, scale: Scale): Comparison => ({
  ...comparison,
  needed: machinesNeeded(load, scale.machine, comparison.partitions),
})

function inThread(program: string, part: Part, signal: AbortSignal, report: Report): Promise<void> {
  return new Promise((resolve, reject) => {
    const worker = new Worker(program, { workerData: part, resourceLimits: MEMORY })
    const abort = (): void => void worker.terminate()
    signal.addEventListener('abort', abort)
    worker.on('message', report)
    worker.on('error', reject)
    worker.on('exit', () => {
      signal.removeEventListener('abort', abort)
      if (signal.aborted) reject(signal.reason as Error)
      else resolve()
    })
  })
}
