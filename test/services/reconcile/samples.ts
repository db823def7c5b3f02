// Apps, instances, statuses and deployments with nothing special about them.

import type { TaskState, TaskStatus } from '../../../src/messages/status.ts'
import type { App, HealthCheck } from '../../../src/services/model/app.ts'
import type { Action, Deployment } from '../../../src/services/model/deployment.ts'
import type { Health, Instance } from '../../../src/services/model/instance.ts'
import type { ServiceState } from '../../../src/services/state/state.ts'

export const V1 = '2030-01-01T00:00:00.000Z'
export const V2 = '2030-01-02T00:00:00.000Z'
export const NOW = Date.parse(V2)

/** `version` is that of its configuration. */
export function appOf(fields: Partial<App> = {}, version = V1): App {
  return {
    id: '/web',
    cmd: 'sleep 1000',
    instances: 1,
    cpus: 1,
    mem: 128,
    disk: 0,
    gpus: 0,
    env: {},
    secrets: {},
    labels: {},
    fetch: [],
    constraints: [],
    role: '*',
    dependencies: [],
    healthChecks: [],
    readinessChecks: [],
    backoffSeconds: 1,
    backoffFactor: 1.15,
    maxLaunchDelaySeconds: 300,
    upgradeStrategy: { minimumHealthCapacity: 1, maximumOverCapacity: 1 },
    killSelection: 'YOUNGEST_FIRST',
    unreachableStrategy: { inactiveAfterSeconds: 0, expungeAfterSeconds: 0 },
    executor: '',
    requirePorts: false,
    networks: [{ mode: 'host' }],
    version,
    versionInfo: { lastScalingAt: version, lastConfigChangeAt: version },
    ...fields,
  }
}

export const CHECK: HealthCheck = {
  protocol: 'HTTP',
  path: '/',
  gracePeriodSeconds: 300,
  intervalSeconds: 60,
  timeoutSeconds: 20,
  maxConsecutiveFailures: 3,
  delaySeconds: 15,
}
export const COMMAND: HealthCheck = { ...CHECK, protocol: 'COMMAND', command: { value: 'true' } }
/** The agent does the command, and so the leader has to do the other one. */
export const CHECKS = [COMMAND, CHECK]

export const VOLUME: Partial<App> = {
  container: {
    type: 'MESOS',
    volumes: [
      {
        containerPath: 'data',
        mode: 'RW',
        persistent: { type: 'root', size: 10, constraints: [] },
      },
    ],
  },
  upgradeStrategy: { minimumHealthCapacity: 0.5, maximumOverCapacity: 0 },
  unreachableStrategy: 'disabled',
}

export const GOOD: Health = {
  alive: true,
  consecutiveFailures: 0,
  firstSuccessMs: 0,
  lastSuccessMs: 0,
}
export const ILL: Health = {
  ...GOOD,
  alive: false,
  consecutiveFailures: 4,
  lastFailureCause: '500',
}

let number = 0

/** A running instance. */
export function instanceOf(fields: Partial<Instance> = {}): Instance {
  const id = fields.id ?? `web.instance-${++number}`
  return {
    id,
    appId: '/web',
    version: V1,
    taskId: `${id}._app.1`,
    state: 'TASK_RUNNING',
    goal: 'run',
    agentId: 'agent-1',
    host: 'host-1',
    attributes: {},
    role: '*',
    ports: [],
    ipAddresses: [],
    localVolumes: [],
    stagedAtMs: NOW - 3_600_000,
    startedAtMs: NOW - 3_600_000,
    health: [],
    isReady: true,
    ...fields,
  }
}

export const several = (count: number, fields: Partial<Instance> = {}): Instance[] =>
  Array.from({ length: count }, () => instanceOf(fields))

export function statusOf(
  instance: Instance,
  state: TaskState,
  fields: Partial<TaskStatus> = {},
): TaskStatus {
  return { task_id: { value: instance.taskId }, state, ...fields }
}

export function deploymentOf(
  before: Deployment['before'],
  after: Deployment['after'],
  steps: readonly (readonly Action[])[],
  fields: Partial<Deployment> = {},
): Deployment {
  return {
    id: 'd1',
    version: V2,
    steps,
    currentStep: 0,
    startedAtMs: NOW,
    before,
    after,
    ...fields,
  }
}

export function plant(state: ServiceState, ...apps: readonly App[]): ServiceState {
  state.setTree({ ...state.tree, apps: new Map(apps.map(app => [app.id, app])) })
  return state
}
