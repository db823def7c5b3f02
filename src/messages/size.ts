// Size limits of messages. They are far below the size at which the transport silently drops a
// message, so that the sender gets an error.

import { encode } from '../actors/wire/codec.ts'
import { formatBytes } from '../base/bytes.ts'

/** In bytes, as encoded for the wire. */
export const MAX_BYTES = {
  /** An AgentInfo: mostly attributes and resources. The registry keeps it in memory and in every snapshot. */
  agent: 256 * 1024,
  /** A maintenance schedule. The registry keeps it as well. */
  schedule: 1024 * 1024,
  /** A FrameworkInfo. It is sent with every task that is launched. */
  framework: 256 * 1024,
  /** The offer constraints of a framework. */
  constraints: 1024 * 1024,
  /** A TaskInfo with its executor, and the `data` of both. */
  task: 4 * 1024 * 1024,
  /** The `data` of a status. Each status is kept until it is acknowledged, and the latest ones as long as their task. */
  statusData: 1024 * 1024,
  /** A status without its `data`. */
  status: 64 * 1024,
  /** The operations of one ACCEPT. The transport takes messages of twice this size. */
  call: 32 * 1024 * 1024,
} as const

/** Says why a description is too large, as the rest of a sentence that begins with the name of the thing; undefined if it is small enough. */
export function whyTooLarge(kind: keyof typeof MAX_BYTES, described: unknown): string | undefined {
  const bytes = encode(described).length
  const max = MAX_BYTES[kind]
  if (bytes <= max) return undefined
  return `is ${bytes} bytes when encoded, and the limit is ${formatBytes(max)}`
}
