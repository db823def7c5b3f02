// `embed=apps.status`: the observed state of an app beside its desired state.

import { deploymentsLocking } from '../deployment/records.ts'
import type { App } from '../model/app.ts'
import { isHealthy } from '../model/health.ts'
import type { Instance } from '../model/instance.ts'
import type { ServiceContext } from '../state/context.ts'
import { FAILING } from '../state/failure-history.ts'
import { isStalled } from './why-waiting.ts'

export interface AppStatus {
  readonly state: 'running' | 'deploying' | 'waiting' | 'failing' | 'stopped'
  /** Healthy instances of the desired definition. */
  readonly upToDate: number
  /** Tasks of other definitions. */
  readonly outdated: number
  /** Consecutive failures of the desired definition. */
  readonly failures: number
  readonly versions: readonly Readonly<Record<string, unknown>>[]
}

export function statusOf(
  s: ServiceContext,
  definition: App,
  tasks: readonly Instance[],
): AppStatus {
  const app = s.globalApps.sized(definition, s.reconciledAtMs)
  const desired = app.versionInfo.lastConfigChangeAt
  const running = new Map<string, Instance[]>([[desired, []]])
  for (const task of tasks) {
    if (task.state !== 'TASK_RUNNING') continue
    if (!running.has(task.version)) running.set(task.version, [])
    running.get(task.version)!.push(task)
  }
  const upToDate = running
    .get(desired)!
    .filter(it => it.goal === 'run' && isHealthy(app, it)).length
  // A task that was stopped on an unreachable agent may never report again.
  const outdated = tasks.filter(
    ({ version, goal, state }) =>
      version !== desired && (goal === 'run' || state !== 'TASK_UNREACHABLE'),
  ).length
  const failures = app.instances === 0 ? 0 : (s.failures.streak(app)?.count ?? 0)
  const stateOf = (): AppStatus['state'] => {
    if (failures >= FAILING) return 'failing'
    if (isStalled(s, app.id)) return 'waiting'
    if (deploymentsLocking(s.state.deployments.values(), [app.id]).length > 0) return 'deploying'
    if (upToDate < app.instances || outdated > 0) return 'waiting'
    return app.instances === 0 ? 'stopped' : 'running'
  }
  const versions = Array.from(running, ([version, instances]) => {
    const isCurrent = version === desired
    const { container, cmd, args } = (isCurrent ? app : s.state.definitionOf(instances[0]!)) ?? {}
    const image = container?.docker?.image
    return { version, instances: instances.length, isCurrent, image, cmd, args }
  })
  return { state: stateOf(), upToDate, outdated, failures, versions }
}
