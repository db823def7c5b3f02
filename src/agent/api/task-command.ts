// The command of a task, as the master shows it to operators. Secrets do not leave the agent.

import { redactUrl } from '../../base/redact-url.ts'
import type { CommandInfo } from '../../messages/command.ts'
import type { ShownCommand } from '../../messages/task-details.ts'
import type { AgentContext } from '../context.ts'
import { commandOf } from '../state/task-record.ts'

/** The command of a task. Undefined if the agent does not know the task any more, or knows no command of it. */
export function taskCommand(
  { state }: AgentContext,
  frameworkId: string,
  taskId: string,
): ShownCommand | undefined {
  const framework = state.framework(frameworkId) ?? state.completedFrameworks.get(frameworkId)
  if (!framework) return undefined
  for (const { queued, tasks, terminated, completed } of framework.executors.values()) {
    const waiting = queued.get(taskId)
    if (waiting) return shown(waiting.command ?? waiting.executor?.command)
    const record =
      tasks.get(taskId) ??
      terminated.get(taskId) ??
      completed.findLast(({ task_id }) => task_id.value === taskId)
    if (record) return shown(commandOf(record))
  }
  const ended = framework.completedExecutors
    .toArray()
    .flatMap(({ completed }) => completed)
    .findLast(({ task_id }) => task_id.value === taskId)
  return ended && shown(commandOf(ended))
}

const shown = (command: CommandInfo | undefined) => command && shownCommand(command)

/** Typical names of secrets that are passed as plain values. */
const SECRET = /pass|secret|token|credential|private|api_?key|access_?key|auth/i

export function shownCommand(command: CommandInfo): ShownCommand {
  const { value, shell = true, arguments: argv = [], user, environment, uris = [] } = command
  return {
    shell,
    ...(value !== undefined && { value }),
    arguments: argv,
    ...(user !== undefined && { user }),
    environment: (environment?.variables ?? []).map(({ name, type, value: text }) => ({
      name,
      ...(type !== 'SECRET' &&
        text !== undefined &&
        !SECRET.test(name) && { value: redactUrl(text) }),
    })),
    uris: uris.map(uri => redactUrl(uri.value)),
  }
}
