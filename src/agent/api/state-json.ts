// The agent's `/state`, in the form of Mesos' endpoint.

import { wallTimeOf } from '../../actors/clock.ts'
import type { HttpResponse } from '../../actors/http.ts'
import { json } from '../../actors/http.ts'
import { addressOf, type Pid } from '../../actors/pid.ts'
import { VERSION_INFO } from '../../base/version.ts'
import { hasCapability } from '../../messages/framework.ts'
import { withoutCommandSecrets } from '../../messages/redacted.ts'
import type { Task, TaskInfo } from '../../messages/task.ts'
import { stateAttributes, stateReservations, stateResources } from '../../resources/format.ts'
import { toBothForms } from '../../resources/reservations.ts'
import { Resources } from '../../resources/resources.ts'
import { allocationRole, taskJson } from '../../resources/task-json.ts'
import { DEFAULT_ROLE } from '../../resources/roles.ts'
import { agentCapabilities } from '../state/agent-capabilities.ts'
import type { AgentContext } from '../context.ts'
import type { AgentExecutor, AgentFramework, CompletedExecutor } from '../state/agent-state.ts'
import { executorResources, usedResources } from '../state/used.ts'

type Json = Readonly<Record<string, unknown>>

export function stateResponse({ actor, options, state }: AgentContext): HttpResponse {
  const { drain, info, master } = state
  const masterHostname = master.isRegistered ? hostOf(master.pid!) : undefined
  const { total } = state
  const used = usedResources(state)
  const unreserved = total.unreserved()
  return json({
    ...VERSION_INFO,
    start_time: wallTimeOf(actor.clock, state.startedAtMs) / 1000,
    id: info.id?.value ?? '',
    pid: actor.self,
    hostname: info.hostname,
    capabilities: agentCapabilities(options.isolation),
    resources: stateResources(total),
    reserved_resources: stateReservations(total),
    unreserved_resources: stateResources(unreserved),
    reserved_resources_full: Object.fromEntries(
      [...total.reservations()].map(([role, part]) => [role, part.list().map(toBothForms)]),
    ),
    unreserved_resources_full: unreserved.list().map(toBothForms),
    reserved_resources_allocated: stateReservations(used),
    unreserved_resources_allocated: stateResources(used.unreserved()),
    resource_providers: [],
    attributes: stateAttributes(info.attributes),
    ...(masterHostname !== undefined && { master_hostname: masterHostname }),
    ...(drain && {
      drain_config: drain.config,
      estimated_drain_start_time_seconds: drain.time_ms / 1000,
    }),
    flags: options.printableFlags,
    frameworks: [...state.frameworks.values()].map(frameworkJson),
    completed_frameworks: [...state.completedFrameworks.values()].map(frameworkJson),
  })
}

function hostOf(pid: Pid): string {
  const address = addressOf(pid)
  return address.slice(0, address.lastIndexOf(':'))
}

function frameworkJson({ id, info, executors, completedExecutors }: AgentFramework): Json {
  const isMultiRole = hasCapability(info, 'MULTI_ROLE')
  return {
    id,
    name: info.name,
    user: info.user,
    failover_timeout: info.failover_timeout ?? 0,
    checkpoint: info.checkpoint ?? false,
    hostname: info.hostname ?? '',
    ...(info.principal !== undefined && { principal: info.principal }),
    ...(isMultiRole ? { roles: info.roles ?? [] } : { role: info.role ?? DEFAULT_ROLE }),
    executors: [...executors.values()].map(runningExecutorJson),
    completed_executors: completedExecutors.toArray().map(completedExecutorJson),
  }
}

function runningExecutorJson(executor: AgentExecutor): Json {
  return {
    ...executorJson(executor, executorResources(executor), [
      ...executor.tasks.values(),
      ...executor.queued.values(),
    ]),
    tasks: [...executor.tasks.values()].map(taskJson),
    queued_tasks: [...executor.queued.values()].map(queuedTaskJson),
    // A terminated task is listed as completed even before the acknowledgement.
    completed_tasks: [...executor.completed, ...executor.terminated.values()].map(taskJson),
  }
}

function completedExecutorJson(executor: CompletedExecutor): Json {
  const { completed, info, kind } = executor
  // A command executor is shown with what its task used.
  const parts = kind === 'command' ? [info, ...completed] : [info]
  const resources = Resources.sum(parts.map(part => Resources.of(part.resources)))
  return {
    ...executorJson(executor, resources, completed),
    tasks: [],
    queued_tasks: [],
    completed_tasks: completed.map(taskJson),
  }
}

function executorJson(
  executor: Pick<AgentExecutor, 'id' | 'info' | 'kind' | 'containerId' | 'directory'>,
  resources: Resources,
  tasks: readonly { readonly resources?: Task['resources'] }[],
): Json {
  const { id, info, kind, containerId, directory } = executor
  const role = [info, ...tasks]
    .map(it => allocationRole(it.resources))
    .find(found => found !== undefined)
  return {
    id,
    name: info.name ?? '',
    source: info.source ?? '',
    container: containerId,
    directory,
    resources: stateResources(resources),
    ...(role !== undefined && { role }),
    ...(info.labels && { labels: info.labels.labels ?? [] }),
    ...(kind !== 'command' && { type: info.type ?? 'CUSTOM' }),
  }
}

function queuedTaskJson(task: TaskInfo): Json {
  const role = allocationRole(task.resources)
  return {
    id: task.task_id.value,
    name: task.name,
    slave_id: task.agent_id.value,
    resources: stateResources(Resources.of(task.resources)),
    data: task.data ?? '',
    ...(role !== undefined && { role }),
    ...(task.command && { command: withoutCommandSecrets(task.command) }),
    ...(task.executor && { executor_id: task.executor.executor_id.value }),
    ...(task.discovery && { discovery: task.discovery }),
  }
}
