// History: the completed tasks that an agent remembers, and the last output of failed tasks.

import type * as v from 'valibot'
import { call, protocol } from '../actors/protocol.ts'
import { FrameworkInfo } from './framework.ts'
import { bytes, double, message, optional, repeated, text, unsigned } from './schema.ts'
import { Task } from './task.ts'

/** Served by the agent, beside `agent.master`. An older agent refuses the call. */
export const AgentHistory = protocol('agent.history', {
  /**
   * Tasks that have ended, and whose end is acknowledged: the latest first, without the first `skip`. `frameworks`: the frameworks of these tasks.
   * `left`: how many more tasks the agent knows.
   */
  completed: call(
    message({ skip: unsigned }),
    message({ frameworks: repeated(FrameworkInfo), tasks: repeated(Task), left: unsigned }),
  ),
})

/** The end of a file. `total`: the length of the whole file. */
const FileTail = message({ data: bytes, total: unsigned })
export type FileTail = v.InferOutput<typeof FileTail>

/** How a failed task ended, and its last output. Masters keep such records on their disks. */
export const RetainedOutput = message({
  framework: FrameworkInfo,
  task: Task,
  hostname: optional(text),
  port: optional(unsigned),
  /** When the files were read, in seconds since the epoch. */
  time: double,
  /** Absent: there is no such file. */
  stdout: optional(FileTail),
  stderr: optional(FileTail),
})
export type RetainedOutput = v.InferOutput<typeof RetainedOutput>

/** The master's answer to `GET /task/output`. Times in seconds since the epoch; `data` in the encoding that was asked for. */
export interface OutputResponse {
  readonly framework_id: string
  readonly id: string
  readonly slave_id: string
  readonly hostname?: string
  readonly time: number
  readonly stdout?: FileTail
  readonly stderr?: FileTail
}
