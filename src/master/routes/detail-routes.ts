// Details for operators: one task with its command, agents that are drained, operations in progress.

import { type HttpResponse, json, text } from '../../actors/http.ts'
import type { Pid } from '../../actors/pid.ts'
import { AskError, type Protocol, type Ref } from '../../actors/protocol.ts'
import type { AgentTasks, TaskDetails } from '../../messages/task-details.ts'
import { taskJson } from '../../resources/task-json.ts'
import type { MasterContext } from '../state/context.ts'
import { drains } from '../views/draining.ts'
import { operationsOn } from '../views/operations.ts'
import { findTask, type FoundTask, taskDetails } from '../views/task-details.ts'
import { type AddRoute, reads } from './route-helpers.ts'
import { slicedResponse, rowsJson } from './sliced-response.ts'

export type TasksRef = typeof AgentTasks extends Protocol<infer E> ? Ref<E> : never

/** Timeout for asking the agent. After it the answer is sent without the task's command. */
const REQUEST_TIMEOUT_MS = 500

export function detailRoutes(m: MasterContext, add: AddRoute, refOf: (to: Pid) => TasksRef): void {
  add(
    '/task',
    'Return the details of a task, with its command and deadlines: ?framework=&task=',
    reads(async ({ query }): Promise<HttpResponse> => {
      const [frameworkId, taskId] = [query.get('framework'), query.get('task')]
      if (frameworkId === null || taskId === null) {
        return text(400, "Expecting 'framework=' and 'task=' in the query.\n")
      }
      const found = findTask(m, frameworkId, taskId)
      if (!found) return text(404, `Framework '${frameworkId}' has no task '${taskId}'.\n`)
      const command = await fetchCommand(m, found, refOf)
      return json({ task: taskJson(found.task), ...taskDetails(m, found), ...command })
    }),
  )
  add(
    '/drains',
    'List draining and drained agents, with their remaining tasks and what each drain is waiting for.',
    reads(() => json(drains(m))),
  )
  add(
    '/operations',
    'List reservation and volume operations that are pending or unacknowledged.',
    reads(
      slicedResponse(m, function* () {
        const rows = yield* rowsJson(m.state.agents.values(), agent => operationsOn(m, agent))
        return `{"operations":${rows}}`
      }),
    ),
  )
}

async function fetchCommand(
  m: MasterContext,
  { task: { framework_id, task_id, agent_id } }: FoundTask,
  refOf: (to: Pid) => TasksRef,
): Promise<Pick<TaskDetails, 'command' | 'no_command'>> {
  const agent = m.state.agents.get(agent_id.value)
  if (!agent?.connected) return { no_command: 'its agent is disconnected' }
  try {
    const request = { framework_id, task_id }
    const { command } = await refOf(agent.pid).ask('command', request, {
      timeoutMs: REQUEST_TIMEOUT_MS,
    })
    return command ? { command } : { no_command: 'its agent no longer has the task' }
  } catch (error) {
    if (!(error instanceof AskError)) throw error
    const isOld = error.code === 'REFUSED'
    return {
      no_command: isOld
        ? "its agent's version does not report commands"
        : 'its agent does not answer',
    }
  }
}
