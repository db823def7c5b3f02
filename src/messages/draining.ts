// The master's answer to `GET /drains`: agents that are being drained, their remaining tasks, and what each drain waits for.

import * as v from 'valibot'
import { double, flag, message, oneOf, optional, text, unsigned } from './schema.ts'

export const DrainingTask = message({
  framework_id: text,
  framework: text,
  id: text,
  name: text,
  state: text,
  /** When the task will be killed by force, in seconds since the epoch. Absent if only its executor knows. */
  until: optional(double),
})
export type DrainingTask = v.InferOutput<typeof DrainingTask>

/** Times are in seconds since the epoch. */
export const AgentDrain = message({
  agent_id: text,
  /** Absent while the agent is away. */
  hostname: optional(text),
  port: optional(unsigned),
  state: oneOf(['draining', 'drained']),
  since: optional(double),
  /** In seconds. */
  max_grace_period: optional(double),
  /** Whether the agent is marked gone as soon as it is empty. */
  mark_gone: flag,
  /** Number of tasks that are left. A task counts until its scheduler has acknowledged the end. */
  tasks: unsigned,
  /** The first few of the remaining tasks. */
  left: v.array(DrainingTask),
  /** When the last remaining task will be killed by force, as far as that is known. */
  until: optional(double),
  /** The reason why the drain is not finished, in a sentence. */
  waits_for: optional(text),
})
export type AgentDrain = v.InferOutput<typeof AgentDrain>

export const Drains = message({ drains: v.array(AgentDrain) })
export type Drains = v.InferOutput<typeof Drains>
