// The details of a single task, except its command, which only the agent has.

import type { Deadline, TaskDetails } from '../../messages/task-details.ts'
import { isTerminal } from '../../messages/status.ts'
import type { Task } from '../../messages/task.ts'
import { durationMs } from '../../messages/values.ts'
import type { MasterContext } from '../state/context.ts'
import type { FrameworkRecord } from '../state/records.ts'
import { machineAt } from '../registry/machines.ts'
import { killDeadline } from './grace.ts'

export interface FoundTask {
  readonly framework: FrameworkRecord
  readonly task: Task
}

/** Finds a task by its id, which may have been reused: the task that runs comes first, then the one that ended last. */
export function findTask(
  { state }: MasterContext,
  frameworkId: string,
  taskId: string,
): FoundTask | undefined {
  const framework =
    state.frameworks.get(frameworkId) ??
    state.completedFrameworks.findLast(({ id }) => id === frameworkId)
  const task =
    framework?.tasks.get(taskId)?.task ??
    framework?.unreachableTasks.get(taskId) ??
    framework?.completedTasks.findLast(({ task_id }) => task_id.value === taskId)
  return framework && task && { framework, task }
}

export function taskDetails(m: MasterContext, { framework, task }: FoundTask): TaskDetails {
  const info = m.state.agentInfo(task.agent_id.value)
  return {
    framework: framework.info.name,
    ...(info && { hostname: info.hostname }),
    ...(info?.port !== undefined && { port: info.port }),
    deadlines: isTerminal(task.state) ? [] : deadlines(m, { framework, task }),
  }
}

function deadlines(m: MasterContext, { framework, task }: FoundTask): Deadline[] {
  const found: Deadline[] = []
  const add = (what: Deadline['what'], time: number | undefined, text: string): void => {
    if (time !== undefined) found.push({ what, time, text })
  }
  const record = framework.tasks.get(task.task_id.value)
  const isKilled = record?.kill !== undefined || task.state === 'TASK_KILLING'
  if (record && isKilled) {
    const time = killDeadline(framework, record, { policy: record.kill?.policy })
    add('kill', time, 'the grace period ends and the task is killed with SIGKILL')
  }
  const ran = task.statuses?.find(({ state }) => state === 'TASK_RUNNING')?.timestamp
  const limit = task.max_completion_time
  if (limit && ran !== undefined) {
    add(
      'completion',
      ran + durationMs(limit) / 1000,
      'the task fails because it exceeds its maximum completion time',
    )
  }
  if (framework.failoverTimer && framework.failoverAtMs !== undefined) {
    const text = `the task is killed unless framework '${framework.info.name}' reconnects`
    add('failover', framework.failoverAtMs / 1000, text)
  }
  const agent = m.state.agents.get(task.agent_id.value)
  const machine = agent && machineAt(m.registryView.machines.byKey, agent.machine)
  if (machine) {
    const start = machine.unavailability.start.nanoseconds / 1e9
    add('maintenance', start, 'maintenance of its machine begins')
  }
  return found.sort((a, b) => a.time - b.time)
}
