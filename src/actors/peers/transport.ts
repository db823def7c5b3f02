// The minimal interface of a network. Handshakes, links, queues and limits are built on top
// (`peers.ts`), so that the simulator runs the same code as production.

import type { Address } from '../pid.ts'
import type { CutOff } from './peer-metrics.ts'

/** Prefix of the close reason if nothing listens at the dialled address. The text is Node's. */
export const CONNECTION_REFUSED = 'connect ECONNREFUSED'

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
  /** The handshake has succeeded, so its size limit no longer applies. */
  accepted?(): void
  /** Closes the channel after flushing it, or with `abort` immediately. Both sides get `closed`. */
  close(reason: string, abort?: boolean): void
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
