// Terminals that operators open in the containers of tasks. The master relays them between a browser and an agent.

import type * as v from 'valibot'
import { call, cast, protocol } from '../actors/protocol.ts'
import { ContainerID } from './ids.ts'
import { bytes, message, oneOf, optional, text, unsigned } from './schema.ts'

/** In characters. */
export const TerminalSize = message({ rows: unsigned, columns: unsigned })
export type TerminalSize = v.InferOutput<typeof TerminalSize>

/** How a terminal ended. `no shell`: no shell could be started in the container. `killed`: a signal ended the shell. */
export const TerminalEnd = oneOf(['exited', 'killed', 'no shell', 'closed'])
export type TerminalEnd = v.InferOutput<typeof TerminalEnd>

const Named = message({ terminal: text })

/** Served by the agent, for its master only. An agent of an earlier version refuses all these calls. */
export const AgentTerminals = protocol('agent.terminals', {
  /** Starts a shell. `by`: who requests it; absent if the master does not know. The answer is the terminal's name, or the reason for a refusal. */
  open: call(
    message({ container_id: ContainerID, size: TerminalSize, by: optional(text) }),
    message({ terminal: optional(text), refusal: optional(text) }),
  ),
  /**
   * Long poll for output: answered when there is output, or after a few seconds without any. The shell blocks while nobody reads. `end`: no more
   * output will come.
   */
  read: call(Named, message({ data: optional(bytes), end: optional(TerminalEnd) })),
  /** Answered when the terminal has taken the input. */
  write: call(
    message({ terminal: text, data: optional(bytes), size: optional(TerminalSize) }),
    message({ end: optional(TerminalEnd) }),
  ),
  close: cast(Named),
})
