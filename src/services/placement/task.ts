// The TaskInfo of an instance.

import type { CommandInfo } from '../../messages/command.ts'
import type { ContainerInfo } from '../../messages/container.ts'
import type { DiscoveryInfo } from '../../messages/discovery.ts'
import type { Resource } from '../../messages/resource.ts'
import type { ExecutorInfo, TaskInfo } from '../../messages/task.ts'
import { type App, hasOwnExecutor } from '../model/app.ts'
import { checkInfo, healthCheck } from './checks.ts'
import { containerInfo, labelsOf } from './container.ts'
import { environment, type Surroundings } from './environment.ts'
import { serviceName } from '../model/ids.ts'
import type { Port } from './ports.ts'

export interface Seat extends Surroundings {
  readonly agentId: string
  /** Resources of the task, including volumes. */
  readonly resources: Resource[]
  readonly ofExecutor: Resource[]
  readonly shutdownDelayMs: number
}

export function taskInfo(app: App, seat: Seat): TaskInfo {
  const { ports, taskId, shutdownDelayMs: delayMs } = seat
  const { taskKillGracePeriodSeconds: grace, resourceLimits, check } = app
  const container = containerInfo(app, ports)
  const health_check = healthCheck(app, ports)
  const limits = Object.entries(resourceLimits ?? {}).map(
    ([name, value]) => [name, { value: value === 'unlimited' ? Infinity : value }] as const,
  )
  return {
    name: serviceName(app.id),
    task_id: { value: taskId },
    agent_id: { value: seat.agentId },
    resources: seat.resources,
    ...(hasOwnExecutor(app)
      ? { executor: executorInfo(app, seat, container) }
      : { command: command(app, seat), ...(container && { container }) }),
    ...(health_check && { health_check }),
    ...(check && { check: checkInfo(check, ports) }),
    ...((grace !== undefined || delayMs > 0) && {
      kill_policy: {
        ...(grace !== undefined && { grace_period: { nanoseconds: grace * 1e9 } }),
        ...(delayMs > 0 && { shutdown_delay: { nanoseconds: delayMs * 1e6 } }),
      },
    }),
    ...(limits.length > 0 && { limits: Object.fromEntries(limits) }),
    labels: labelsOf(app.labels),
    discovery: discovery(app, ports),
  }
}

/** With an image, `args` are for its entrypoint. Without one, they are a program and its arguments. */
function command(app: App, seat: Seat): CommandInfo {
  const { cmd, args = [], container } = app
  const [program = ''] = args
  const hasImage = container?.docker !== undefined
  return {
    ...surroundings(app, seat),
    ...(cmd !== undefined
      ? { shell: true, value: cmd }
      : { shell: false, ...(!hasImage && { value: program }), arguments: [...args] }),
  }
}

function surroundings({ fetch, user, ...app }: App, seat: Seat): CommandInfo {
  const uris = fetch.map(({ uri: value, extract, executable, cache, destPath }) => ({
    value,
    extract,
    executable,
    cache,
    ...(destPath !== undefined && { output_file: destPath }),
  }))
  return {
    ...(uris.length > 0 && { uris }),
    ...(user !== undefined && { user }),
    environment: { variables: environment({ ...app, fetch }, seat) },
  }
}

/** The app's own executor gets the command as its arguments. Each task has a separate executor. */
function executorInfo(app: App, seat: Seat, container: ContainerInfo | undefined): ExecutorInfo {
  const path = `'${app.executor.replaceAll("'", `'\\''`)}'`
  const rest = app.cmd ?? (app.args ?? []).join(' ')
  const value = `chmod ug+rx ${path} && exec ${path} ${rest}`
  return {
    type: 'CUSTOM',
    executor_id: { value: `marathon-${seat.taskId}` },
    name: serviceName(app.id),
    command: { ...surroundings(app, seat), shell: true, value },
    resources: seat.ofExecutor,
    ...(container && { container }),
  }
}

function discovery(app: App, ports: readonly Port[]): DiscoveryInfo {
  return {
    visibility: 'FRAMEWORK',
    name: serviceName(app.id),
    ports: {
      ports: ports.flatMap(({ number, protocol, name, labels }) =>
        protocol.split(',').map(each => ({
          number,
          protocol: each,
          ...(name !== undefined && { name }),
          ...(Object.keys(labels).length > 0 && { labels: labelsOf(labels) }),
        })),
      ),
    },
  }
}
