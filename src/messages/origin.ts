// Where a reservation or a volume comes from.

import * as v from 'valibot'
import { FrameworkID } from './ids.ts'
import { ReservationInfo } from './resource.ts'
import { double, message, optional, repeated, text } from './schema.ts'

/**
 * One reservation, identified by all its levels, or with `volume` a persistent volume on it. `made_ms`: when it was made, in ms since the epoch.
 * `framework_id`: who made it; absent for an operator. `by`: the name of that framework, or the operator's principal.
 */
export const Origin = message({
  reservations: repeated(ReservationInfo),
  volume: optional(text),
  made_ms: double,
  framework_id: optional(FrameworkID),
  by: optional(text),
})
export type Origin = v.InferOutput<typeof Origin>
