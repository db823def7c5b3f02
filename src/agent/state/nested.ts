// The containers of a default executor's tasks: their ids, and where their sandboxes are.
//
//   <the executor's sandbox>/
//   ├── containers/<nested container id>/    the task's sandbox, with stdout and stderr
//   └── tasks/<task id> → ../containers/…

import { createHash } from 'node:crypto'
import type { ContainerID } from '../../messages/ids.ts'
import type { AgentExecutor } from './agent-state.ts'

/** The container of one task of a default executor. */
export interface NestedContainer {
  /** The container's id for launchers. */
  readonly containerId: string
  /** The container's id in messages. */
  readonly named: ContainerID
  readonly sandbox: string
  readonly link: string
  /** The target of the link. */
  readonly target: string
}

/**
 * The ids are made from those of the executor's container and of the task, so they need no checkpoint. No two tasks of an executor have the
 * same id at a time.
 */
export function nestedContainer(
  executorContainerId: string,
  directory: string,
  taskId: string,
): NestedContainer {
  const value = childOf(executorContainerId, taskId)
  return {
    containerId: nestedId(executorContainerId, taskId),
    named: { value, parent: { value: executorContainerId } },
    sandbox: `${directory}/containers/${value}`,
    link: `${directory}/tasks/${taskId}`,
    target: `../containers/${value}`,
  }
}

export function nestedId(executorContainerId: string, taskId: string): string {
  return `${executorContainerId}.${childOf(executorContainerId, taskId)}`
}

/** Launchers' ids of all containers that an executor has or had, as far as the agent knows their tasks. */
export function containersOf({
  kind,
  containerId,
  tasks,
  terminated,
}: Pick<AgentExecutor, 'kind' | 'containerId' | 'tasks' | 'terminated'>): string[] {
  if (kind !== 'default') return [containerId]
  return [...tasks.keys(), ...terminated.keys()].map(taskId => nestedId(containerId, taskId))
}

const UUID_PARTS = /(.{8})(.{4})(.{4})(.{4})(.{12}).*/

function childOf(executorContainerId: string, taskId: string): string {
  const hash = createHash('sha256').update(`${executorContainerId}\n${taskId}`).digest('hex')
  return hash.replace(UUID_PARTS, '$1-$2-$3-$4-$5')
}
