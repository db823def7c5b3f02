// Prints a task for the unversioned endpoints of master and agent, with the names and forms of Mesos' `/state`.

import type { Task } from '../messages/task.ts'
import type { TaskStatus } from '../messages/status.ts'
import type { Resource } from '../messages/resource.ts'
import { containerPart, discoveryPart, healthCheckPart, printed } from '../messages/v1/codecs.ts'
import { type StateResources, stateResources } from './format.ts'
import { toMilli } from './milli.ts'
import { Resources } from './resources.ts'
import { DEFAULT_ROLE } from './roles.ts'

/** The role to which resources are allocated; undefined if the program that sent them did not say. */
export function allocationRole(resources: readonly Resource[] | undefined): string | undefined {
  return resources?.find(r => r.allocation_info?.role)?.allocation_info?.role
}

export function taskJson(task: Task): Record<string, unknown> {
  return {
    id: task.task_id.value,
    name: task.name,
    framework_id: task.framework_id.value,
    executor_id: task.executor_id?.value ?? '',
    slave_id: task.agent_id.value,
    state: task.state,
    resources: taskResources(task.resources ?? []),
    ...(task.limits && { limits: taskLimits(task.limits) }),
    role: allocationRole(task.resources) ?? DEFAULT_ROLE,
    statuses: (task.statuses ?? []).map(statusJson),
    ...(task.user !== undefined && { user: task.user }),
    ...(task.labels && { labels: task.labels.labels ?? [] }),
    ...(task.discovery && { discovery: printed(discoveryPart, task.discovery) }),
    ...(task.container && { container: printed(containerPart, task.container) }),
    ...(task.health_check && { health_check: printed(healthCheckPart, task.health_check) }),
  }
}

/** Resource accounting rounds to thousandths, but a task is shown with the exact amounts that its framework gave. */
function taskResources(list: readonly Resource[]): StateResources {
  const shown: Record<string, number | string> = { ...stateResources(Resources.of(list)) }
  for (const { name, revocable, scalar } of list) {
    const field = revocable ? `${name}_revocable` : name
    // With several amounts of one name, their sum is shown.
    if (scalar && toMilli(scalar.value) === toMilli(Number(shown[field]))) {
      shown[field] = scalar.value
    }
  }
  return shown as StateResources
}

/** JSON has no number for an unlimited value, so it is shown as the string "Infinity", as in the v1 API. */
function taskLimits(limits: NonNullable<Task['limits']>): Record<string, number | string> {
  return Object.fromEntries(
    Object.entries(limits).map(([name, { value }]) => [
      name,
      Number.isFinite(value) ? value : String(value),
    ]),
  )
}

/** A status, with `message` and `reason`. Mesos leaves them out, but people who look for a failure need them first. */
function statusJson(status: TaskStatus): Record<string, unknown> {
  const { state, timestamp, message, reason, labels, container_status, healthy, check_status } =
    status
  const { executor_pid: _pid, ...container } = container_status ?? {}
  return {
    state,
    timestamp: timestamp ?? 0,
    ...(message !== undefined && { message }),
    ...(reason && { reason }),
    ...(labels && { labels: labels.labels ?? [] }),
    ...(container_status && { container_status: container }),
    ...(healthy !== undefined && { healthy }),
    ...(check_status && { check_status }),
  }
}
