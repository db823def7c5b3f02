// The limits on what a process takes from other processes, and on what it keeps for them.

import type { Authenticator } from '../authenticator.ts'
import type { Clock } from '../clock.ts'
import type { Address } from '../pid.ts'
import type { BacklogLimits } from './backlog.ts'

export interface Limits extends BacklogLimits {
  /** The largest WebSocket message that is sent or accepted, in bytes. A larger one ends its connection. */
  readonly maxMessageBytes: number
  /**
   * How much memory the messages that wait for one peer may take, in bytes; see `onTheWire`. Above that the peer is cut
   * off, and links to it end.
   */
  readonly maxQueuedBytes: number
  /** How many bytes may wait for all peers. Above that the peer with the longest send queue is cut off. */
  readonly maxTotalQueuedBytes: number
  /** A peer from which nothing was heard for this long is pinged. */
  readonly pingIntervalMs: number
  /** A peer from which nothing was heard for this long, rounded up to whole ping intervals, is given up. */
  readonly silenceLimitMs: number
  /** How long it may take from dialling to the other side's greeting. */
  readonly greetingLimitMs: number
  /** The largest message that a process may send before it is accepted, in bytes. */
  readonly maxGreetingBytes: number
  /** How many connections of one host, and of all hosts, may wait to be accepted. More are refused. */
  readonly maxHalfOpenPerHost: number
  readonly maxHalfOpen: number
  /** A peer that sends more malformed frames than this in a ping interval is cut off. */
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
export interface Meeting {
  readonly address: Address
  readonly incarnation: string
  readonly authenticator?: Authenticator
  readonly limits: Limits
  readonly clock: Clock
}

export const DEFAULT_LIMITS: Limits = {
  maxMessageBytes: 64 * 1024 * 1024,
  maxQueuedBytes: 256 * 1024 * 1024,
  // Mesos has the same ping timeout for agents, so that a network which pauses for a minute costs no tasks. The end of
  // a process is seen at once all the same, since its socket ends.
  pingIntervalMs: 15_000,
  silenceLimitMs: 75_000,
  greetingLimitMs: 10_000,
  maxGreetingBytes: 16 * 1024,
  // A whole cluster may connect at once, and a test has all of it on one host. A half-open connection waits for two answers at most.
  maxHalfOpenPerHost: 4_096,
  maxHalfOpen: 16_384,
  maxMalformed: 100,
  maxMessagesPerSecond: Number.POSITIVE_INFINITY,
  maxWaitingEvents: 50_000,
  maxWaitingBytes: 128 * 1024 * 1024,
  maxTotalWaitingBytes: 512 * 1024 * 1024,
  maxTotalQueuedBytes: 1024 * 1024 * 1024,
}
