// Validates a task group and its executor, with Mesos' rules and error texts. Pure.

import { whyTooLarge } from '../../messages/size.ts'
import type { ExecutorInfo, TaskInfo } from '../../messages/task.ts'
import { describe } from '../../resources/format.ts'
import { Resources } from '../../resources/resources.ts'
import { validateResources } from '../../resources/validate.ts'
import { prefixed } from './framework.ts'
import { allocatedTo, describeOffered, isFor, mixesRevocable, overlap } from './resources.ts'
import {
  sameJson,
  type TaskNeeds,
  type TaskContext,
  validateCommonRules,
  validateExecutorInfo,
  validateExecutorPlace,
} from './task.ts'

/** Minimum resources of a task group's executor. */
const MIN_CPUS = 0.01
const MIN_MEM_MB = 32

export type GroupVerdict =
  | {
      readonly ok: true
      /** The resources of each task, not allocated to a role. */
      readonly resources: readonly Resources[]
      readonly newExecutor: TaskNeeds['newExecutor']
      /** The resources of all tasks, and of the executor if it must be started. */
      readonly total: Resources
    }
  | { readonly ok: false; readonly error: string }

export function validateGroup(
  executor: ExecutorInfo,
  tasks: readonly TaskInfo[],
  context: TaskContext,
): GroupVerdict {
  const { available, role } = context
  const resources = tasks.map(task => Resources.of(task.resources).unallocate())
  const own = Resources.of(executor.resources).unallocate()
  const isNew = !context.executor(executor.executor_id.value)
  const list = [...tasks, ...(isNew ? [executor] : [])].flatMap(it => it.resources ?? [])
  const total = Resources.sum(isNew ? [...resources, own] : resources)
  const error =
    validateResources([...tasks, executor].flatMap(it => it.resources ?? [])) ??
    validateMembers(executor, tasks, resources, context) ??
    validateGroupExecutor(executor, tasks, context) ??
    (overlap([...resources, own])
      ? "There are overlapping resources in the task group's task resources " +
        `${resources.map(describe).join(', ')} and/or executor resources ${describe(own)}`
      : undefined) ??
    prefixed(
      'Task group and executor mix revocable and non-revocable resources: ',
      mixesRevocable(total, context.isLent),
    ) ??
    (isFor(role, list) && available.contains(total)
      ? undefined
      : `Total resources ${describe(Resources.of(allocatedTo(role, list)))} required by task group and its ` +
        `executor are more than available ${describeOffered(available.allocate(role))}`) ??
    validateSharing(tasks)
  if (error !== undefined) return { ok: false, error }
  const info = { ...executor, framework_id: { value: context.frameworkId } }
  return { ok: true, resources, newExecutor: isNew ? { info, resources: own } : undefined, total }
}

function validateGroupExecutor(
  executor: ExecutorInfo,
  tasks: readonly TaskInfo[],
  context: TaskContext,
): string | undefined {
  const id = executor.executor_id.value
  const other = tasks.find(task => task.executor && !sameJson(task.executor, executor))
  return (
    validateExecutorInfo(executor) ??
    prefixed('ExecutorInfo ', whyTooLarge('task', executor)) ??
    (executor.framework_id ? undefined : "'ExecutorInfo.framework_id' must be set") ??
    validateExecutorPlace(executor, context) ??
    (executor.type === undefined ? "'ExecutorInfo.type' must be set" : undefined) ??
    (executor.container?.type === 'DOCKER'
      ? 'Docker ContainerInfo is not supported on the executor'
      : undefined) ??
    (other &&
      `The \`ExecutorInfo\` of task '${other.task_id.value}' is different from executor '${id}'`) ??
    prefixed(`Executor '${id}' `, validateMinimum(Resources.of(executor.resources)))
  )
}

/** Checks the minimum resources of a group's executor. The executor of a single task may have less. */
function validateMinimum(resources: Resources): string | undefined {
  const [cpus, mem] = [resources.get('cpus'), resources.get('mem')]
  if (cpus < MIN_CPUS) {
    return `uses less CPUs (${cpus || 'None'}) than the minimum required (${MIN_CPUS})`
  }
  if (mem < MIN_MEM_MB) {
    return `uses less memory (${mem ? `${mem}MB` : 'None'}) than the minimum required (${MIN_MEM_MB}MB)`
  }
  return resources.get('disk') > 0 ? undefined : 'uses no disk'
}

function validateMembers(
  executor: ExecutorInfo,
  tasks: readonly TaskInfo[],
  resources: readonly Resources[],
  context: TaskContext,
): string | undefined {
  if (tasks.length === 0) return 'Task group is empty'
  const seen = new Set<string>()
  for (const [index, task] of tasks.entries()) {
    const id = task.task_id.value
    const why =
      (seen.has(id) ? `Task has duplicate ID: ${id}` : undefined) ??
      validateCommonRules(task, resources[index]!, context) ??
      validateMember(task, executor)
    if (why !== undefined) return `Task '${id}' is invalid: ${why}`
    seen.add(id)
  }
  return undefined
}

function validateMember(
  { command, container, limits }: TaskInfo,
  { type }: ExecutorInfo,
): string | undefined {
  // A custom executor needs no command: it decides itself how to run its tasks.
  if (!command && type !== 'CUSTOM') return "'TaskInfo.command' must be set"
  if (container?.type === 'DOCKER') return 'Docker ContainerInfo is not supported on the task'
  if ((container?.network_infos ?? []).length > 0) return 'NetworkInfos must not be set on the task'
  const isLimited = limits !== undefined && Object.keys(limits).length > 0
  return isLimited && container?.linux_info?.share_cgroups !== false
    ? 'Resource limits may only be set for tasks within a task group when the ' +
        "'share_cgroups' field is set to 'false'."
    : undefined
}

/** Checks that either all tasks of a group share their executor's cgroups, or none does. */
function validateSharing(tasks: readonly TaskInfo[]): string | undefined {
  const shares = new Set(tasks.map(task => task.container?.linux_info?.share_cgroups !== false))
  return shares.size > 1
    ? "If set, the value of 'share_cgroups' must be the same for all tasks in each task group and under a single executor"
    : undefined
}
