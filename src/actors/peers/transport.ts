// The interface of a network. It has as little as possible: greetings, links, queues and limits are built on it
// (`peers.ts`), so that the simulated network runs the same code as the real one.

import type { Address } from '../pid.ts'
import type { CutOff } from './peer-metrics.ts'

/** If nobody listens at a dialled address, the reason of the closed channel begins with this. The words are Node's. */
export const NOBODY_LISTENS = 'connect ECONNREFUSED'

/** The reason of a channel that ended without a closing message, for example because the other process was killed. */
export const BROKEN = 'the connection broke'

/** One side of an open, ordered, message-preserving connection. */
export interface Channel {
  /** The address of the other side's socket, for log lines. */
  readonly remote: string
  /** Bytes accepted by `send` that the network has not taken yet. */
  readonly bufferedBytes: number
  /** Sends one message. `bytes` must not change after that. Does nothing if the channel has ended. */
  send(bytes: Uint8Array): void
  /** Stops or resumes reading. While nothing is read, the other side's queue grows, not this side's. */
  pause(paused: boolean): void
  /** Tells the transport that the other side is accepted, so that the limits for strangers no longer apply to it. */
  accepted?(): void
  /** Ends the channel after all that was sent, or with `atOnce` without waiting for that. Both sides get `closed`. */
  close(reason: string, atOnce?: boolean): void
}

/**
 * Events of a channel. `closed` comes exactly once and last, also when the connection could not be made. It has a
 * `cutOff` if the transport itself ended the connection because of what the other side did.
 */
export interface ChannelEvents {
  opened(channel: Channel): void
  message(bytes: Uint8Array): void
  closed(reason: string, cutOff?: CutOff): void
}

export interface Transport {
  /** Tries to connect. Never throws: after a failure, `closed` comes without `opened`, in a later turn. */
  dial(address: Address, events: ChannelEvents): void
  /** Sets the callback that accepts incoming connections. Called once, before any can come. */
  onChannel(accept: (channel: Channel) => Omit<ChannelEvents, 'opened'>): void
  /** Closes all channels and stops listening. */
  close(): Promise<void>
}
