// The options of a runtime. All I/O, such as time and network, is injected.

import type { Logger } from '../../base/log.ts'
import type { Random } from '../../base/random.ts'
import type { Authenticator } from '../authenticator.ts'
import type { Clock } from '../clock.ts'
import type { Limits } from '../limits/limits.ts'
import type { Transport } from '../peers/transport.ts'
import type { Address, Pid } from '../pid.ts'
import type { Recorder } from '../record/recorder.ts'
import type { Profiler, SystemStats } from '../routes/builtins.ts'

export interface RuntimeOptions {
  /** `host:port` by which other processes know this one. Port 0 if it does not listen. */
  readonly address: Address
  readonly clock: Clock
  readonly random: Random
  readonly transport: Transport
  readonly log: Logger
  readonly limits?: Partial<Limits>
  /** Absent: no authentication. */
  readonly authenticator?: Authenticator
  /** Encodes and checks messages within this process, too, so that no two actors can share an object. For tests. */
  readonly isolate?: boolean
  /** Called when an actor with `failureEnds: 'process'` has failed. */
  readonly fatal?: Fatal
  /** Serves `/profiler/start` and `/profiler/stop`. Absent: the profiler is not enabled. */
  readonly profiler?: () => Promise<Profiler>
  /** Called with the id of each actor that starts. Returns a recorder for those that are to be recorded. */
  readonly record?: (id: string) => Recorder | undefined
  /** The source of the metrics `system/…`. */
  readonly system?: SystemStats
}

export interface SpawnOptions {
  readonly record?: Recorder
}

/** Gets the failed actor, what it threw, and its last events, a line each, oldest first. */
export type Fatal = (actor: Pid, error: unknown, lastEvents: readonly string[]) => void
