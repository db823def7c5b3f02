// The record that an agent keeps of a task, and how a status changes it.

import type { CommandInfo } from '../../messages/command.ts'
import { withoutCheckSecrets, withoutSecrets } from '../../messages/redacted.ts'
import { addStatus, isTerminal, type TaskStatus } from '../../messages/status.ts'
import type { ExecutorInfo, Task, TaskInfo } from '../../messages/task.ts'
import type { FrameworkInfo } from '../../messages/framework.ts'

/** Records go to the master, but commands must stay on the agent. So a command is kept beside its record, as long as the record lives. */
const commands = new WeakMap<Task, CommandInfo>()

/** The command of a task; undefined if only its executor knows. */
export const commandOf = (record: Task): CommandInfo | undefined => commands.get(record)

/** The record of a task before its first update: TASK_STAGING. */
export function taskRecord(task: TaskInfo, framework: FrameworkInfo): Task {
  const user = task.command?.user ?? task.executor?.command?.user
  const record: Task = {
    name: task.name,
    task_id: task.task_id,
    framework_id: framework.id!,
    ...(task.executor && { executor_id: task.executor.executor_id }),
    agent_id: task.agent_id,
    state: 'TASK_STAGING',
    resources: task.resources ?? [],
    statuses: [],
    ...(task.labels && { labels: task.labels }),
    ...(task.discovery && { discovery: task.discovery }),
    ...(task.container && { container: withoutSecrets(task.container) }),
    ...(task.health_check && { health_check: withoutCheckSecrets(task.health_check) }),
    ...(task.kill_policy && { kill_policy: task.kill_policy }),
    ...(user !== undefined && { user }),
    ...(task.limits && { limits: task.limits }),
    ...(task.max_completion_time && { max_completion_time: task.max_completion_time }),
  }
  const command = task.command ?? task.executor?.command
  if (command) commands.set(record, command)
  return record
}

/**
 * The record of a refused task. It uses no resources. A master that is elected later needs it: while the update of the task's end is
 * still on its way, that master must not say that there never was such a task.
 */
export function refusedRecord(frameworkId: string, status: TaskStatus): Task {
  return {
    name: '',
    task_id: status.task_id,
    framework_id: { value: frameworkId },
    agent_id: status.agent_id!,
    state: status.state,
    resources: [],
    statuses: [status],
  }
}

/** Enters a status into the task's state and history. False, and nothing is changed, if the task has ended already. */
export function applyStatus(task: Task, status: TaskStatus): boolean {
  if (isTerminal(task.state)) return false
  task.state = status.state
  // The record may be on its way to the master: so the history is a new list, not the old one made longer.
  const history = [...(task.statuses ?? [])]
  addStatus(history, status)
  task.statuses = history
  return true
}

/** Maximum number of a command's characters in the name of its executor. */
const SHOWN_COMMAND_LENGTH = 15

/** An executor may take this much longer to end than its command, because it has to report that end. */
const REPORT_MS = 2_000

/** Describes the executor that the agent makes for a task that names none. The executor's name, which lists show, is the same as in Mesos. */
export function commandExecutorInfo(task: TaskInfo, framework: FrameworkInfo): ExecutorInfo {
  const grace = task.kill_policy?.grace_period
  return {
    executor_id: { value: task.task_id.value },
    framework_id: framework.id!,
    name: `Command Executor (Task: ${task.task_id.value}) (Command: ${shortCommand(task)})`,
    source: task.task_id.value,
    resources: [],
    ...(task.command && { command: task.command }),
    ...(task.labels && { labels: task.labels }),
    ...(task.discovery && { discovery: task.discovery }),
    ...(grace && { shutdown_grace_period: { nanoseconds: grace.nanoseconds + REPORT_MS * 1e6 } }),
  }
}

function shortCommand({ command }: TaskInfo): string {
  const value = command?.value ?? ''
  if (command?.shell !== false) return `sh -c '${cut(value)}'`
  return `[${cut([value, ...(command.arguments ?? [])].join(', '))}]`
}

function cut(text: string): string {
  return text.length > SHOWN_COMMAND_LENGTH ? `${text.slice(0, SHOWN_COMMAND_LENGTH - 3)}...` : text
}
