// Events in Marathon's format. Clients of the event stream get them as JSON.

import { showApp } from '../definition/show.ts'
import { serviceName } from '../model/ids.ts'
import type { App, AppId } from '../model/app.ts'
import type { Deployment } from '../model/deployment.ts'
import type { Instance } from '../model/instance.ts'

export interface ServiceEvent {
  readonly eventType: string
  readonly [field: string]: unknown
}

/** A state of a task as Marathon's `condition`: `TASK_RUNNING` is `Running`. */
export function conditionOf({ state }: Pick<Instance, 'state'>): string {
  const words = state.slice('TASK_'.length).toLowerCase().split('_')
  return words.map(word => word.charAt(0).toUpperCase() + word.slice(1)).join('')
}

export function statusUpdate(instance: Instance, message: string): ServiceEvent {
  const { taskId, appId, host, ipAddresses, ports, version, agentId, state } = instance
  return {
    eventType: 'status_update_event',
    slaveId: agentId,
    taskId,
    taskStatus: state,
    message,
    appId,
    host,
    ipAddresses,
    ports,
    version,
  }
}

const describe = ({ id, appId, agentId, host, version }: Instance) => ({
  instanceId: id,
  runSpecId: appId,
  agentId,
  host,
  runSpecVersion: version,
})

export function instanceChanged(instance: Instance): ServiceEvent {
  const condition = conditionOf(instance)
  return { eventType: 'instance_changed_event', condition, ...describe(instance) }
}

export function healthChanged(instance: Instance, healthy: boolean): readonly ServiceEvent[] {
  const { appId, id, version } = instance
  return [
    { eventType: 'instance_health_changed_event', ...describe(instance), healthy },
    { eventType: 'health_status_changed_event', appId, instanceId: id, version, alive: healthy },
  ]
}

export function unhealthyKill(instance: Instance, reason: string): ServiceEvent {
  const { appId, taskId, id, version, host, agentId } = instance
  return {
    eventType: 'unhealthy_instance_kill_event',
    appId,
    taskId,
    instanceId: id,
    version,
    reason,
    host,
    slaveId: agentId,
  }
}

/** `plan` as in GET /v2/deployments, with the affected apps of both trees. */
function planOf({ id, version, steps, before, after }: Deployment) {
  const apps = (of: Readonly<Record<AppId, App | null>>) =>
    Object.values(of).flatMap(app => (app ? [showApp(app)] : []))
  return {
    id,
    version,
    steps: steps.map(actions => ({ actions })),
    original: { apps: apps(before) },
    target: { apps: apps(after) },
  }
}

export function deploymentEvents(
  deployment: Deployment,
  what: 'info' | 'step_success' | 'step_failure' | 'success' | 'failed',
  reason?: string,
): readonly ServiceEvent[] {
  const plan = planOf(deployment)
  const { id, version, steps, currentStep } = deployment
  const eventType = `deployment_${what}`
  if (what === 'success' || what === 'failed') {
    const group = { eventType: `group_change_${what}`, groupId: '/', version }
    const why = reason === undefined ? {} : { reason }
    return [
      { eventType, id, plan, ...why },
      { ...group, ...why },
    ]
  }
  return [{ eventType, plan, currentStep: { actions: steps[currentStep] ?? [] } }]
}

export function appTerminated(appId: AppId): ServiceEvent {
  return { eventType: 'app_terminated_event', appId, name: serviceName(appId) }
}
