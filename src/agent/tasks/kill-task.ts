// A scheduler wants a task killed: `kill_task`.

import type { KillTask } from '../../messages/agent-registration.ts'
import type { AgentContext } from '../context.ts'
import type { AgentExecutor } from '../state/agent-state.ts'
import { endExecutor } from './end-executor.ts'
import { sendKill } from './executor-calls.ts'
import { refuseTask, updateFromAgent } from './status-updates.ts'

export function killTask(
  a: AgentContext,
  { framework_id, task_id, kill_policy, why }: KillTask,
): Promise<void> | void {
  const { log, state } = a
  const taskId = task_id.value
  const framework = state.framework(framework_id.value)
  const fields = { framework_id: framework_id.value, task_id: taskId }
  if (!framework) return log.warn(fields, 'kill ignored: unknown framework')
  const executor = state.executorOf(framework.id, taskId)
  if (!executor) {
    // The task was refused, and the update that says so is on its way to the scheduler.
    if (framework.refused.has(taskId)) return
    // The kill was sent before the master noticed that the agent was disconnected. The launch may have been, too, and is ignored for the
    // same reason. After reregistration the master reports what became of the task.
    if (!state.master.isRegistered) {
      return log.warn(fields, 'kill ignored: the agent is not registered')
    }
    return refuseTask(a, framework, taskId, {
      state: 'TASK_DROPPED',
      reason: 'REASON_EXECUTOR_TERMINATED',
      message: 'Cannot find executor',
    })
  }
  log.info({ ...fields, ...(why && { why: why.message }) }, 'killing a task')
  if (why) executor.whyKilled.set(taskId, why)
  if (executor.queued.has(taskId)) return killQueued(a, executor, taskId)
  if (!executor.tasks.has(taskId)) return
  // An executor of a previous agent process is REGISTERING until it subscribes again. It gets the kill then.
  if (executor.state !== 'RUNNING' && executor.state !== 'REGISTERING') return
  sendKill(executor, { task_id, kill_policy })
}

/** Ends a task that its executor was not given yet. */
async function killQueued(a: AgentContext, executor: AgentExecutor, taskId: string): Promise<void> {
  // The whole group of the task ends with it. All of them leave the queue in this turn: tasks left in the queue may be given to the
  // executor in the next one.
  const ids = executor.groups.get(taskId) ?? [taskId]
  const killed = ids.filter(id => executor.queued.has(id))
  await Promise.all(
    killed.map(id =>
      updateFromAgent(a, executor, id, {
        state: 'TASK_KILLED',
        reason: 'REASON_TASK_KILLED_DURING_LAUNCH',
        message: 'Killed before delivery to the executor',
      }),
    ),
  )
  // An executor ends by itself after its last task, but not before its first.
  if (!executor.wasUsed && executor.queued.size === 0) endExecutor(a, executor)
}
