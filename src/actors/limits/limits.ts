// Limits on what a process accepts from other processes and queues for them.

import type { Authenticator } from '../authenticator.ts'
import type { Clock } from '../clock.ts'
import type { Address } from '../pid.ts'
import type { BacklogLimits } from './backlog.ts'

export interface Limits extends BacklogLimits {
  /** The largest WebSocket message that is sent or accepted, in bytes. A larger one ends its connection. */
  readonly maxMessageBytes: number
  /**
   * Maximum memory of one peer's send queue, in bytes; see `onTheWire`. Above it the peer is
   * disconnected, and links to it break.
   */
  readonly maxQueuedBytes: number
  /**
   * Maximum size of all send queues, in bytes. Above it the peer with the longest queue is
   * disconnected.
   */
  readonly maxTotalQueuedBytes: number
  /** A peer that has been silent for this long is pinged. */
  readonly pingIntervalMs: number
  /**
   * A peer that has been silent for this long, rounded up to whole ping intervals, is disconnected.
   */
  readonly silenceLimitMs: number
  /** Timeout from dialling to the other side's greeting. */
  readonly greetingLimitMs: number
  /** The largest message that a process may send before it is accepted, in bytes. */
  readonly maxGreetingBytes: number
  /** Maximum number of incoming connections in the handshake, per host and in total. */
  readonly maxHalfOpenPerHost: number
  readonly maxHalfOpen: number
  /** A peer that sends more malformed frames than this in one ping interval is disconnected. */
  readonly maxMalformed: number
  /**
   * Rate limit for the messages of one peer, as an average per second. Above it, reading from the peer is throttled.
   */
  readonly maxMessagesPerSecond: number
}

/**
 * A waiting message takes more memory than it has bytes on the wire, because of buffers that are not collected yet, and
 * of V8's young generation, which grows because much survives in it. `actors.stuck_memory` measured 1.14 times as much.
 */
const ON_THE_WIRE = 0.85

/** The same limits, with `maxQueuedBytes` in bytes on the wire instead of memory. */
export function onTheWire(limits: Limits): Limits {
  return { ...limits, maxQueuedBytes: limits.maxQueuedBytes * ON_THE_WIRE }
}

/** Settings of this process that every handshake with another one uses. */
export interface HandshakeSettings {
  readonly address: Address
  readonly incarnation: string
  readonly authenticator?: Authenticator
  readonly limits: Limits
  readonly clock: Clock
}

export const DEFAULT_LIMITS: Limits = {
  maxMessageBytes: 64 * 1024 * 1024,
  maxQueuedBytes: 256 * 1024 * 1024,
  // Mesos' ping timeout for agents, so that a one-minute network outage costs no tasks. A process
  // that exits is still detected immediately, because its socket closes.
  pingIntervalMs: 15_000,
  silenceLimitMs: 75_000,
  greetingLimitMs: 10_000,
  maxGreetingBytes: 16 * 1024,
  // A whole cluster may connect concurrently, in tests from one host. A handshake takes at most two
  // round trips.
  maxHalfOpenPerHost: 4_096,
  maxHalfOpen: 16_384,
  maxMalformed: 100,
  maxMessagesPerSecond: Number.POSITIVE_INFINITY,
  maxWaitingEvents: 50_000,
  maxWaitingBytes: 128 * 1024 * 1024,
  maxTotalWaitingBytes: 512 * 1024 * 1024,
  maxTotalQueuedBytes: 1024 * 1024 * 1024,
}
