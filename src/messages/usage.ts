// The master's requests to agents for the resource usage of tasks.

import type * as v from 'valibot'
import { call, protocol } from '../actors/protocol.ts'
import { FrameworkID, TaskID } from './ids.ts'
import { double, integer, message, optional, repeated } from './schema.ts'

/** CPU in cores, memory in bytes. A limit is absent if the task has none. `cpus_used` is absent if the task's CPU time is not known. */
const amounts = {
  cpus_used: optional(double),
  /** CPU time since the task's start, in seconds. */
  cpu_seconds: optional(double),
  cpus_requested: optional(double),
  cpus_limit: optional(double),
  /** Memory in use, without the task's page cache. */
  mem_used: optional(double),
  mem_requested: optional(double),
  mem_limit: optional(double),
}

/**
 * Resources in use by a task. `time` in seconds since the epoch. `shared_by`: number of tasks that share the container, in which case the amounts are
 * their total; absent if the task has a container of its own.
 */
export const TaskUsage = message({
  framework_id: FrameworkID,
  task_id: TaskID,
  time: double,
  ...amounts,
  shared_by: optional(integer),
})
export type TaskUsage = v.InferOutput<typeof TaskUsage>

/** The mean CPU usage and the peak memory usage since the previous sample. */
export const UsageSample = message({ time: double, cpus_used: double, mem_used: double })
export type UsageSample = v.InferOutput<typeof UsageSample>

/** The samples of a task, oldest first; none if the agent does not know the task. */
export const TaskHistory = message({ samples: repeated(UsageSample), ...amounts })
export type TaskHistory = v.InferOutput<typeof TaskHistory>

/** Served by the agent, beside `agent.master`. An older agent refuses both calls. */
export const AgentUsage = protocol('agent.usage', {
  now: call(message({}), message({ tasks: repeated(TaskUsage) })),
  history: call(message({ framework_id: FrameworkID, task_id: TaskID }), TaskHistory),
})
