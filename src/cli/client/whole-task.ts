// One task as the master's `/tasks` shows it.

import * as v from 'valibot'
import { UserError } from '../../base/errors.ts'
import { ContainerID } from '../../messages/ids.ts'
import type { Server } from './caller.ts'
import { frameworkMeant, taskMeant, tasksOf } from './meant.ts'

export const ShownStatus = v.looseObject({
  state: v.string(),
  timestamp: v.optional(v.number()),
  message: v.optional(v.string()),
  reason: v.optional(v.string()),
  container_status: v.optional(v.looseObject({ container_id: v.optional(ContainerID) })),
})
export type ShownStatus = v.InferOutput<typeof ShownStatus>

export const WholeTask = v.looseObject({
  id: v.string(),
  name: v.string(),
  state: v.string(),
  framework_id: v.string(),
  executor_id: v.string(),
  slave_id: v.string(),
  statuses: v.optional(v.array(ShownStatus), []),
})
export type WholeTask = v.InferOutput<typeof WholeTask>

/** The container id from the latest status that has one. */
export const containerOf = ({ statuses }: WholeTask): ContainerID | undefined =>
  statuses.findLast(({ container_status: at }) => at?.container_id)?.container_status?.container_id

/** The task with exactly these ids, as it is now; undefined if the master does not know it. */
export async function taskNow(
  master: Server,
  { framework_id, id }: { readonly framework_id: string; readonly id: string },
): Promise<WholeTask | undefined> {
  const tasks = await tasksOf(master, { framework_id, task_id: id }, WholeTask)
  return tasks.find(task => task.id === id && task.framework_id === framework_id)
}

/** Resolves `task`, within `framework` if one is given. */
export async function wholeTask(
  master: Server,
  { task, framework }: { readonly task: string; readonly framework?: string | undefined },
): Promise<WholeTask> {
  const said =
    framework === undefined ? task : `${(await frameworkMeant(master, framework)).id}/${task}`
  const found = await taskNow(master, await taskMeant(master, said))
  if (found) return found
  throw new UserError('not_found', `The master no longer knows task '${task}'.`)
}
