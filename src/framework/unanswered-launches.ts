// Launches that have no status yet. When the connection to the master is lost, they may be lost, too.
//
// An ACCEPT that was on its way to a master which died gets no answer, and its framework would wait without end. So the
// scheduler reconciles such tasks after a new subscription, and repeats that: the new master gives no answer while it waits
// for agents from before its election, since one of them may bring the task.

import { UserError } from '../base/errors.ts'
import type { FrameworkInfo } from '../messages/framework.ts'
import type { AgentID, TaskID } from '../messages/ids.ts'
import type { OfferOperation } from '../messages/operation.ts'
import { whyTooLarge } from '../messages/size.ts'
import { stateFor, type TaskStatus } from '../messages/status.ts'
import type { TaskInfo } from '../messages/task.ts'

/** The status of a task whose launch could not be sent because the master was disconnected. */
export function unsent(
  { task_id, agent_id }: Launched,
  framework: FrameworkInfo,
  nowMs: number,
): TaskStatus {
  return {
    task_id,
    agent_id,
    state: stateFor(framework, 'TASK_DROPPED'),
    source: 'SOURCE_MASTER',
    reason: 'REASON_MASTER_DISCONNECTED',
    message: 'Master disconnected',
    timestamp: nowMs / 1_000,
  }
}

export interface Launched {
  readonly task_id: TaskID
  readonly agent_id: AgentID
}

/** The tasks that operations would launch. */
export function tasksOf(operations: readonly OfferOperation[]): readonly TaskInfo[] {
  return operations.flatMap(operation => {
    if (operation.type === 'LAUNCH') return operation.launch.task_infos ?? []
    return operation.type === 'LAUNCH_GROUP' ? (operation.launch_group.task_group.tasks ?? []) : []
  })
}

export class UnansweredLaunches {
  readonly #tasks = new Map<string, Launched>()

  /** To be called before the operations are sent. Throws a `UserError` if they are too large for one call. */
  launched(operations: readonly OfferOperation[]): void {
    const tooLarge = whyTooLarge('call', operations)
    if (tooLarge !== undefined) {
      throw new UserError('invalid_value', `The list of operations ${tooLarge}.`, {
        hint: 'Launch fewer tasks with one call, or make their descriptions smaller: TaskInfo.data is not for files.',
      })
    }
    for (const { task_id, agent_id } of tasksOf(operations)) {
      this.#tasks.set(task_id.value, { task_id, agent_id })
    }
  }

  /**
   * Any status shows that the launch has arrived, or failed, with one exception: TASK_UNKNOWN without an agent. The master
   * sends that for a request that names no agent, for example after `kill(taskId)`.
   */
  onStatus({ task_id, state, agent_id }: TaskStatus): void {
    if (state === 'TASK_UNKNOWN' && agent_id === undefined) return
    this.#tasks.delete(task_id.value)
  }

  /** The launches without a status. */
  all(): readonly Launched[] {
    return [...this.#tasks.values()]
  }

  /** The launches among `launched` that are still without a status. */
  stillPending(launched: readonly Launched[]): readonly Launched[] {
    return launched.filter(task => this.#tasks.get(task.task_id.value) === task)
  }
}
