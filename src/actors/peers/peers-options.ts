// The options of `Peers`, and what it calls in the runtime.

import type { Logger } from '../../base/log.ts'
import type { Authenticator } from '../authenticator.ts'
import type { Clock } from '../clock.ts'
import type { RateLimitedWarnings } from '../limits/rate-limited-warnings.ts'
import type { Limits } from '../limits/limits.ts'
import type { MetricsScope } from '../metrics.ts'
import type { Address } from '../pid.ts'
import type { ActorFrame } from '../wire/frames.ts'
import type { Peer } from './peer.ts'
import type { Refusals } from './refusals.ts'
import type { Transport } from './transport.ts'

/** The runtime, as `Peers` sees it. */
export interface PeersHost {
  /** A message has arrived. The host calls `Inbox.next` when it has time to read it. */
  arrived(): void
  received(peer: Peer, frame: ActorFrame): void
  /** Called after the frames of a message, or of a part of it, have been handed over. */
  delivered(): void
  /** A peer disconnected or is unreachable. Requests to it fail, and links to it break. */
  lost(peer: Peer, reason: string): void
}

export interface PeersOptions {
  readonly address: Address
  readonly incarnation: string
  readonly transport: Transport
  readonly clock: Clock
  readonly log: Logger
  readonly warnings: RateLimitedWarnings
  readonly refusals: Refusals
  readonly limits: Limits
  readonly metrics: MetricsScope
  /** Absent: no authentication. */
  readonly authenticator?: Authenticator
  readonly host: PeersHost
}
