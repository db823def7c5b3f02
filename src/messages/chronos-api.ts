// Responses of mesos-chronos' `/v1/scheduler` API, as far as its clients read them. The CLI parses
// them; the web page imports only the types. A field that a released scheduler lacks must be
// optional.

import * as v from 'valibot'

const JobSummary = v.looseObject({
  name: v.string(),
  /** The result of the last run: `fresh`, `success` or `failure`. */
  status: v.string(),
  /** `idle`, `queued` or `2 running`. */
  state: v.string(),
  schedule: v.string(),
  parents: v.array(v.string()),
  disabled: v.boolean(),
  nextRun: v.optional(v.string()),
  reason: v.optional(v.string()),
  /** This field and the next need `embed=runs`. */
  missedRuns: v.optional(v.number()),
  lastRunKilled: v.optional(v.boolean()),
})
export type JobSummary = v.InferOutput<typeof JobSummary>

/** `GET /jobs/summary`. */
export const Summary = v.object({ jobs: v.array(JobSummary) })
export type Summary = v.InferOutput<typeof Summary>

/** An element of `GET /job/history/NAME`. */
export const Run = v.looseObject({
  taskId: v.string(),
  due: v.string(),
  startTime: v.string(),
  duration: v.string(),
  status: v.string(),
  attempt: v.number(),
  host: v.optional(v.string()),
  message: v.optional(v.string()),
  cause: v.optional(v.string()),
})
export type Run = v.InferOutput<typeof Run>
