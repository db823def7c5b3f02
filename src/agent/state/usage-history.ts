// The resource use of one task, from readings of counters: the cores that it uses now, and samples of the last hour. Pure.

import type { UsageSample } from '../../messages/usage.ts'

const HOUR = 3_600
/** Samples stay as they were taken for this many seconds. Later there is one a minute. */
const FINE = 600
const MINUTE = 60
/** Minimum seconds between two readings to compute a rate: counters may move in steps of a hundredth of a second. */
const MIN_SPAN = 0.5

/** Counters of a container. `time` in seconds since the epoch; `cpuSeconds` since the container's start. */
export interface Reading {
  readonly time: number
  readonly cpuSeconds: number
  readonly memBytes: number
}

export class UsageHistory {
  readonly samples: UsageSample[] = []
  /** Mean number of cores between the last two readings. */
  cpus = 0
  memBytes = 0
  #last: Reading
  #lastSample: Reading
  #peakBytes = 0

  /** `startedAt`: when the task had used nothing yet. */
  constructor(startedAt: number) {
    this.#last = { time: startedAt, cpuSeconds: 0, memBytes: 0 }
    this.#lastSample = this.#last
  }

  read(reading: Reading): void {
    this.memBytes = reading.memBytes
    this.#peakBytes = Math.max(this.#peakBytes, reading.memBytes)
    const span = reading.time - this.#last.time
    // The machine's clock may have been set back.
    if (span >= 0 && span < MIN_SPAN) return
    this.cpus = cores(this.#last, reading)
    this.#last = reading
  }

  /** Makes a sample of the readings since the last sample. */
  sample(): void {
    const { time } = this.#last
    if (time <= this.#lastSample.time && this.samples.length > 0) return
    this.samples.push({
      time,
      cpus_used: cores(this.#lastSample, this.#last),
      mem_used: this.#peakBytes,
    })
    this.#lastSample = this.#last
    this.#peakBytes = this.memBytes
    downsample(this.samples, time)
  }
}

function cores(from: Reading, to: Reading): number {
  const span = to.time - from.time
  // Without cgroups, the total may fall: the CPU time of a process that nobody waited for is lost when it ends.
  return span <= 0 ? 0 : Math.max(0, to.cpuSeconds - from.cpuSeconds) / span
}

/** Removes samples of more than an hour ago, and merges the sample that has just become older than `FINE` with others of the same minute. */
export function downsample(samples: UsageSample[], now: number): void {
  while (samples.length > 0 && samples[0]!.time <= now - HOUR) samples.shift()
  const minuteOf = ({ time }: UsageSample): number => Math.floor(time / MINUTE)
  let i = samples.findIndex(({ time }) => time > now - FINE)
  if (i === -1) i = samples.length
  for (i -= 1; i > 0 && minuteOf(samples[i]!) === minuteOf(samples[i - 1]!); i--) {
    const [older, newer] = [samples[i - 1]!, samples[i]!]
    const begin = samples[i - 2]?.time ?? older.time - (newer.time - older.time)
    const part = (older.time - begin) / (newer.time - begin)
    samples.splice(i - 1, 2, {
      time: newer.time,
      cpus_used: older.cpus_used * part + newer.cpus_used * (1 - part),
      mem_used: Math.max(older.mem_used, newer.mem_used),
    })
  }
}
