// Finds tasks, and the agents that run them, through the leading master.

import { addressOf, parsePid } from '../../../actors/pid.ts'
import { UserError } from '../../../base/errors.ts'
import type { ContainerID } from '../../../messages/ids.ts'
import { listAgents } from '../../client/agents.ts'
import { findLeader, type Masters } from '../../client/caller.ts'
import { containerOf, resolveTaskDetails } from '../../client/task-details.ts'

export interface RunningTask {
  readonly containerId: ContainerID
  /** Address of the task's agent. */
  readonly address: string
}

/** Rejects with a `UserError` if no task or several tasks match, or the task does not run. */
export async function runningTask(masters: Masters, query: string): Promise<RunningTask> {
  const master = await findLeader(masters)
  const task = await resolveTaskDetails(master, { task: query })
  if (task.state !== 'TASK_RUNNING') {
    throw new UserError('not_found', `Task '${task.id}' is not running: it is ${task.state}.`)
  }
  const containerId = containerOf(task)
  const [agent] = await listAgents(master, task.slave_id)
  const pid = parsePid(agent?.pid ?? '')
  if (!containerId || !pid) {
    throw new UserError('unavailable', `The master does not know yet where task '${query}' runs.`)
  }
  return { containerId, address: addressOf(pid) }
}
