// One task as the master's `/tasks` shows it.

import * as v from 'valibot'
import { UserError } from '../../base/errors.ts'
import { ContainerID } from '../../messages/ids.ts'
import type { Server } from './caller.ts'
import { resolveFramework, resolveTask, fetchTasks } from './resolve.ts'

export const ShownStatus = v.looseObject({
  state: v.string(),
  timestamp: v.optional(v.number()),
  message: v.optional(v.string()),
  reason: v.optional(v.string()),
  container_status: v.optional(v.looseObject({ container_id: v.optional(ContainerID) })),
})
export type ShownStatus = v.InferOutput<typeof ShownStatus>

export const TaskDetails = v.looseObject({
  id: v.string(),
  name: v.string(),
  state: v.string(),
  framework_id: v.string(),
  executor_id: v.string(),
  slave_id: v.string(),
  statuses: v.optional(v.array(ShownStatus), []),
})
export type TaskDetails = v.InferOutput<typeof TaskDetails>

/** The container id from the latest status that has one. */
export const containerOf = ({ statuses }: TaskDetails): ContainerID | undefined =>
  statuses.findLast(({ container_status: at }) => at?.container_id)?.container_status?.container_id

/** The task with exactly these ids, as it is now; undefined if the master does not know it. */
export async function fetchTask(
  master: Server,
  { framework_id, id }: { readonly framework_id: string; readonly id: string },
): Promise<TaskDetails | undefined> {
  const tasks = await fetchTasks(master, { framework_id, task_id: id }, TaskDetails)
  return tasks.find(task => task.id === id && task.framework_id === framework_id)
}

/** Resolves `task`, within `framework` if one is given. */
export async function resolveTaskDetails(
  master: Server,
  { task, framework }: { readonly task: string; readonly framework?: string | undefined },
): Promise<TaskDetails> {
  const query =
    framework === undefined ? task : `${(await resolveFramework(master, framework)).id}/${task}`
  const found = await fetchTask(master, await resolveTask(master, query))
  if (found) return found
  throw new UserError('not_found', `The master no longer knows task '${task}'.`)
}
