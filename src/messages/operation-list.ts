// The master's answer to `GET /operations`: changes of reservations and volumes that have not ended, or whose end is not acknowledged.

import * as v from 'valibot'
import { mapOf, double, message, optional, text, unsigned } from './schema.ts'

export const ListedOperation = message({
  /** The master's own id for the operation. */
  uuid: text,
  /** `RESERVE`, `CREATE`, … */
  type: text,
  state: text,
  message: optional(text),
  agent_id: text,
  hostname: text,
  port: optional(unsigned),
  /** Absent if an operator asked for it. */
  framework_id: optional(text),
  framework: optional(text),
  role: text,
  amounts: mapOf(double),
  /** Ids of volumes. */
  volumes: v.array(text),
  /** The reason why the operation is still listed, in a sentence. */
  waits_for: text,
})
export type ListedOperation = v.InferOutput<typeof ListedOperation>

export const OperationList = message({ operations: v.array(ListedOperation) })
export type OperationList = v.InferOutput<typeof OperationList>
