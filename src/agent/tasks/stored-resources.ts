// Whether the agent has the reservations and volumes that a task is to use. The operations that make them may have arrived right before the task.

import type { TaskInfo } from '../../messages/task.ts'
import { toBeStored } from '../../resources/conversions.ts'
import { describe } from '../../resources/format.ts'
import { Resources } from '../../resources/resources.ts'
import type { AgentContext } from '../context.ts'
import { volumePath, whyNoVolume } from '../machine/disk/volume-paths.ts'
import type { AgentState, AgentStatus } from '../state/agent-state.ts'
import { persistentVolumesIn, volumesByPath } from '../state/stored-resources.ts'

/** A task or an executor. */
type User = Pick<TaskInfo, 'resources'>

/**
 * Resolves with why a task or an executor cannot use its resources, when all operations that came before it are done. Undefined if it uses
 * nothing that operations make.
 */
export function checkStoredResources(
  a: AgentContext,
  user: User,
): Promise<AgentStatus | undefined> | undefined {
  const required = storedPart(user)
  return required.isEmpty ? undefined : whenIdle(a, user, required)
}

/** Resources that operations make. */
function storedPart({ resources = [] }: User): Resources {
  // Most tasks have only plain resources, and need no look at each kind.
  const isPlain = resources.every(
    ({ disk, reservation, reservations = [] }) =>
      !disk && !reservation && reservations.length === 0,
  )
  return isPlain ? Resources.empty : toBeStored(Resources.of(resources)).unallocate()
}

async function whenIdle(
  { actor, options, state }: AgentContext,
  user: User,
  required: Resources,
): Promise<AgentStatus | undefined> {
  const { stored } = state
  stored.undecided.add(user)
  await actor.resume(stored.idle)
  const volumes = persistentVolumesIn(required)
  const others = required.subtract(volumes)
  const known = volumesByPath(stored.resources, options.workDir)
  // A task may see a volume at another place than the one that was named when the volume was made. If the sizes differ, a resize did not
  // happen, and the master offers the volume at its real size.
  const hasVolumes = volumes
    .list()
    .every(
      each =>
        whyNoVolume(each) === undefined &&
        known.get(volumePath(options.workDir, each))?.scalar?.value === each.scalar?.value,
    )
  if (!hasVolumes || !stored.resources.contains(others)) {
    return unknown(
      `The checkpointed resources being used by the task or task group are unknown to the agent: ${describe(required)}`,
    )
  }
  const left = others.isEmpty ? others : stored.resources.subtract(inUse(state))
  if (!left.contains(others)) {
    return unknown(
      `The reservation ${describe(others)} is insufficient: other tasks use it, and an operation to extend it may have failed`,
    )
  }
  stored.undecided.delete(user)
  return undefined
}

const unknown = (message: string): AgentStatus => ({
  state: 'TASK_DROPPED',
  reason: 'REASON_RESOURCES_UNKNOWN',
  message,
})

/** Reservations and volumes that other tasks and executors use. Removed frameworks do not count: the master has taken their resources back. */
function inUse({ frameworks, stored }: AgentState): Resources {
  const users = [...frameworks.values()]
    .filter(({ state }) => state === 'RUNNING')
    .flatMap(({ executors }) => [...executors.values()])
    .filter(({ state }) => state !== 'TERMINATED')
    .flatMap(({ info, queued, tasks }): User[] => [info, ...queued.values(), ...tasks.values()])
  return Resources.sum(users.filter(user => !stored.undecided.has(user)).map(storedPart))
}
