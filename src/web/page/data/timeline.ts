// Converts a task's status updates into timeline steps.

import type { Task } from './state.ts'
import { isTerminal } from './task-state.ts'

export interface Step {
  readonly state: string
  readonly atMs: number
  /** How long the task stayed in this state; undefined for the last one. */
  readonly lastedMs: number | undefined
  /** The task is still in this state, and has not ended. */
  readonly ongoing: boolean
  readonly message: string
  readonly reason: string
  readonly healthy: boolean | undefined
}

export function timelineOf(task: Task): Step[] {
  const statuses = task.statuses ?? []
  return statuses.map((status, index) => {
    const next = statuses[index + 1]
    return {
      state: status.state,
      atMs: status.timestamp * 1000,
      lastedMs: next ? Math.max(0, (next.timestamp - status.timestamp) * 1000) : undefined,
      ongoing: next === undefined && !isTerminal(status.state),
      message: status.message ?? '',
      reason: status.reason ?? '',
      healthy: status.healthy,
    }
  })
}

/** The virtual path of a sandbox file, for the master's `/files` routes. */
export function sandboxPath(task: Task, path: string): string {
  const executorId = task.executor_id || task.id
  const sandbox = `/frameworks/${task.framework_id}/executors/${executorId}/runs/latest`
  return path ? `${sandbox}/${path}` : sandbox
}
