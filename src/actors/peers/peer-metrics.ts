// Metrics of connections: their state, and why this process cut some of them off.

import type { Backlog } from '../limits/backlog.ts'
import type { Turnstile } from '../limits/turnstile.ts'
import type { Counter, MetricsScope } from '../metrics.ts'
import type { About } from '../prometheus.ts'

const CUT_OFFS = [
  /** The peer does not read, and its send queue exceeds a limit. */
  'queue_full',
  'message_too_large',
  'malformed',
  /** The peer did not prove who it is. */
  'unproved',
  /** The peer sent no greeting in time, or one that is too large, of another version, or otherwise not acceptable. */
  'greeting',
  /** Too many other connections wait to be accepted. */
  'half_open',
  'silent',
] as const

/**
 * Why this process cut a peer off. Each reason is a metric below `actors/peers/cut_off/`. The end of a process and a
 * broken network are not counted.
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
        help: 'Processes whose connection this one has ended.',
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
  halfOpen: Turnstile,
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
    'Connections that were made with the old cluster secret.',
  )
  gauge('half_open', () => halfOpen.inside, 'Connections that wait to be accepted.')
  gauge(
    'queued_bytes',
    () => count(({ queuedBytes }) => queuedBytes),
    'What waits to be sent to other processes.',
  )
  gauge('waiting_events', () => backlog.events, 'Messages that wait to be served.')
  gauge('waiting_bytes', () => backlog.bytes, 'The size of the messages that wait to be served.')
  gauge('paused', () => backlog.paused, 'Processes that are not read from, since too much waits.')
  gauge('pauses', () => backlog.pauses, {
    help: 'How often a process was not read from, since too much waited.',
    counts: true,
  })
}
