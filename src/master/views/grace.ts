// Computes the deadline of a task that is being killed.

import { drainDelayMs, shutdownDelayMs } from '../../messages/kill-delay.ts'
import type { KillPolicy } from '../../messages/task.ts'
import { durationMs } from '../../messages/values.ts'
import type { FrameworkRecord, TaskRecord } from '../state/records.ts'

/** How long the built-in executors wait after SIGTERM, unless the task or the kill request says otherwise. */
const DEFAULT_GRACE_MS = 3_000

export interface Kill {
  /** The policy of the kill request, which overrides the task's own. */
  readonly policy?: KillPolicy | undefined
  /** A drain's maximum grace period. It can shorten the task's grace period, but never extends it. */
  readonly maxGraceMs?: number | undefined
  /** When the drain began, in ms since the epoch. Used if the task has no TASK_KILLING status. */
  readonly sinceMs?: number | undefined
}

/** When the task ends at the latest, in seconds since the epoch. Undefined if that is unknown, for example with a custom executor. */
export function killDeadline(
  framework: FrameworkRecord,
  { task, statuses }: Pick<TaskRecord, 'task' | 'statuses'>,
  { policy, maxGraceMs, sinceMs }: Kill,
): number | undefined {
  const killingSince = statuses.findLast(({ state }) => state === 'TASK_KILLING')?.timestamp
  const executorId = task.executor_id?.value
  const executors = framework.executors.get(task.agent_id.value)
  const isBuiltIn = executorId === undefined || executors?.get(executorId)?.info.type === 'DEFAULT'
  const grace = policy?.grace_period ?? task.kill_policy?.grace_period
  const ownMs = grace ? durationMs(grace) : isBuiltIn ? DEFAULT_GRACE_MS : maxGraceMs
  if (ownMs === undefined) return undefined
  const delayMs =
    task.state === 'TASK_RUNNING' ? drainDelayMs(task.kill_policy, ownMs, maxGraceMs) : 0
  const since = killingSince ?? (sinceMs === undefined ? undefined : (sinceMs + delayMs) / 1000)
  if (since === undefined) return undefined
  const totalMs = shutdownDelayMs(policy, task.kill_policy) + ownMs
  return since + Math.min(totalMs, maxGraceMs ?? totalMs) / 1000
}
