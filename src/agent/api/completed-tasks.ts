// Completed tasks, which a newly elected master requests.

import { encode } from '../../actors/wire/codec.ts'
import type { FrameworkInfo } from '../../messages/framework.ts'
import type { Task } from '../../messages/task.ts'
import type { AgentState } from '../state/agent-state.ts'

/** The master reads a response of this size in a millisecond or two. */
const ANSWER_BYTES = 64 * 1024

export interface CompletedTasks {
  readonly frameworks: FrameworkInfo[]
  readonly tasks: Task[]
  readonly left: number
}

/** One page of the tasks that have ended, the latest first, without the first `skip`. */
export function completedTasks(state: AgentState, skip: number): CompletedTasks {
  const infos = new Map<string, FrameworkInfo>()
  const all: Task[] = []
  for (const framework of [...state.completedFrameworks.values(), ...state.frameworks.values()]) {
    infos.set(framework.id, framework.info)
    for (const { completed } of framework.completedExecutors) all.push(...completed)
    for (const { completed } of framework.executors.values()) all.push(...completed)
  }
  all.sort((one, other) => endOf(other) - endOf(one))
  const tasks: Task[] = []
  const frameworks = new Set<FrameworkInfo>()
  let bytes = 0
  for (let i = skip; i < all.length && bytes < ANSWER_BYTES; i++) {
    const task = all[i]!
    const info = infos.get(task.framework_id.value)
    tasks.push(task)
    bytes += encode(task).length
    if (info) frameworks.add(info)
  }
  return { frameworks: [...frameworks], tasks, left: Math.max(0, all.length - skip - tasks.length) }
}

const endOf = ({ statuses }: Task): number => statuses?.at(-1)?.timestamp ?? 0
