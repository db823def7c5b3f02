// How agents and schedulers find out which of several masters leads. Every master answers, whether it leads or not.

import type * as v from 'valibot'
import { call, protocol } from '../actors/protocol.ts'
import { seconds } from '../base/duration.ts'
import { MasterInfo } from './agent.ts'
import { message, optional, repeated, text, unsigned } from './schema.ts'

/** The id of the actor that answers in every master. */
export const DETECTOR_ID = 'detector'

/** After this time `detect` is answered even if the leader has not changed, unless `wait_ms` says otherwise. */
export const DETECT_LIMIT_MS = seconds(5)

/**
 * `leader` is absent while no master is known to lead. `id` is the id of the master that answers, and `masters` are the addresses of
 * all masters that it knows. Older masters leave out `id` and `masters`.
 */
export const Detected = message({
  leader: optional(MasterInfo),
  id: optional(text),
  masters: repeated(text),
})
export type Detected = v.InferOutput<typeof Detected>

export const MasterDetector = protocol('master.detector', {
  /**
   * Which master leads? `known`: the id of the leader that the asker knows. The answer waits until another master leads, or the set of masters
   * changes, but at most for `wait_ms`, which older masters ignore.
   */
  detect: call(message({ known: optional(text), wait_ms: optional(unsigned) }), Detected),
})
