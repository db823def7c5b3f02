// Metrics of connections: their state, and why this process closed them.

import type { Backlog } from '../limits/backlog.ts'
import type { ConnectionLimiter } from '../limits/connection-limiter.ts'
import type { Counter, MetricsScope } from '../metrics.ts'
import type { About } from '../prometheus.ts'

const CUT_OFFS = [
  /** The peer does not read, and its send queue exceeds a limit. */
  'queue_full',
  'message_too_large',
  'malformed',
  /** The peer failed to authenticate. */
  'unproved',
  /** The peer sent no greeting in time, or one that is too large, of another version, or otherwise not acceptable. */
  'greeting',
  /** Too many other connections are in the handshake. */
  'half_open',
  'silent',
] as const

/**
 * Why this process disconnected a peer; each reason is a metric below `actors/peers/cut_off/`.
 * Process exits and network failures are not counted.
 */
export type CutOff = (typeof CUT_OFFS)[number]

export class CutOffs {
  readonly #all: Counter
  readonly #counters = new Map<CutOff, Counter>()

  constructor(metrics: MetricsScope) {
    this.#all = metrics.counter('actors/peers/cut_off', null)
    for (const why of CUT_OFFS) {
      const about = {
        name: 'actors/peers/cut_off',
        labels: { reason: why },
        help: 'Connections that this process closed because of the peer.',
      }
      this.#counters.set(why, metrics.counter(`actors/peers/cut_off/${why}`, about))
    }
  }

  count(why: CutOff): void {
    this.#all.increment()
    this.#counters.get(why)!.increment()
  }
}

interface Watched {
  readonly queuedBytes: number
  readonly state: string
  readonly isByOldSecret: boolean
}

/** Registers gauges that look at all peers when the metrics are read. */
export function watchPeers(
  metrics: MetricsScope,
  peers: ReadonlySet<Watched>,
  halfOpen: ConnectionLimiter,
  backlog: Backlog,
): void {
  const count = (of: (peer: Watched) => number): number => {
    let sum = 0
    for (const peer of peers) sum += of(peer)
    return sum
  }
  const gauge = (name: string, read: () => number, about: About): void =>
    metrics.gauge(`actors/peers/${name}`, read, about)
  gauge(
    'connected',
    () => count(({ state }) => (state === 'open' ? 1 : 0)),
    'Connections to other processes.',
  )
  gauge(
    'by_old_secret',
    () => count(({ state, isByOldSecret }) => (state === 'open' && isByOldSecret ? 1 : 0)),
    'Connections authenticated with the old cluster secret.',
  )
  gauge(
    'half_open',
    () => halfOpen.size,
    'Incoming connections that have not completed the handshake.',
  )
  gauge(
    'queued_bytes',
    () => count(({ queuedBytes }) => queuedBytes),
    'Bytes queued for sending to other processes.',
  )
  gauge('waiting_events', () => backlog.events, 'Received messages that have not been handled yet.')
  gauge(
    'waiting_bytes',
    () => backlog.bytes,
    'Size of the received messages that have not been handled yet.',
  )
  gauge(
    'paused',
    () => backlog.paused,
    'Connections on which reading is paused because of their backlog.',
  )
  gauge('pauses', () => backlog.pauses, {
    help: 'Times that reading from a connection was paused because of its backlog.',
    counts: true,
  })
}
