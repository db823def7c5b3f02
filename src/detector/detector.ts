// Reports the leading master to agents and schedulers, now and after each change. A detector either
// queries the masters (detection.ts) or watches ZooKeeper (zookeeper-detection.ts).

import type { Context } from '../actors/actor.ts'
import type { Pid } from '../actors/pid.ts'
import { Detection } from './detection.ts'
import { isList, type Masters } from './location.ts'
import { ZooKeeperDetection } from './zookeeper-detection.ts'

export interface Detector {
  /** Calls `changed` with the leading master, now and after each change. */
  begin(): void
  end(): void
  /**
   * Why no leader is known, for display. Undefined if a leader is known, during an election, and if
   * the detector logs the problem itself.
   */
  readonly trouble?: string | undefined
}

export interface DetectorOptions {
  readonly context: Context
  readonly masters: Masters
  /** Another master leads now: `master@host:port`. */
  readonly changed: (leader: Pid) => Promise<void> | void
}

export function detectorOf({ context, masters, changed }: DetectorOptions): Detector {
  return isList(masters)
    ? new Detection({ context, masters, changed })
    : new ZooKeeperDetection({ context, masters, changed })
}
