// `embed=apps.taskStats`: task counts by state, and task ages, grouped by version.

import type { App } from '../model/app.ts'
import type { Instance } from '../model/instance.ts'
import { isHealthy } from '../model/health.ts'

export interface Counts {
  readonly staged: number
  readonly running: number
  readonly healthy: number
  readonly unhealthy: number
}

export function countTasks(app: App, tasks: readonly Instance[]): Counts {
  const counts = { staged: 0, running: 0, healthy: 0, unhealthy: 0 }
  for (const instance of tasks) {
    if (instance.state === 'TASK_STAGING' || instance.state === 'TASK_STARTING') counts.staged++
    if (instance.state !== 'TASK_RUNNING') continue
    counts.running++
    if (app.healthChecks.length === 0 || instance.health.length === 0) continue
    if (isHealthy(app, instance)) counts.healthy++
    else counts.unhealthy++
  }
  return counts
}

/** Groups without tasks are left out. */
export function taskStats(
  app: App,
  tasks: readonly Instance[],
  nowMs: number,
): Readonly<Record<string, unknown>> {
  const { lastScalingAt, lastConfigChangeAt } = app.versionInfo
  const scaledAtMs = Date.parse(lastScalingAt)
  const groups = {
    startedAfterLastScaling: tasks.filter(({ stagedAtMs }) => stagedAtMs >= scaledAtMs),
    withLatestConfig: tasks.filter(({ version }) => version === lastConfigChangeAt),
    withOutdatedConfig: tasks.filter(({ version }) => version !== lastConfigChangeAt),
    totalSummary: tasks,
  }
  return Object.fromEntries(
    Object.entries(groups)
      .filter(([, list]) => list.length > 0)
      .map(([name, list]) => [
        name,
        { stats: { counts: countTasks(app, list), ...ages(list, nowMs) } },
      ]),
  )
}

function ages(tasks: readonly Instance[], nowMs: number) {
  const seconds = tasks
    .flatMap(({ startedAtMs }) => (startedAtMs === undefined ? [] : (nowMs - startedAtMs) / 1000))
    .toSorted((a, b) => a - b)
  if (seconds.length === 0) return {}
  const averageSeconds = seconds.reduce((sum, each) => sum + each, 0) / seconds.length
  const [low, high] = [(seconds.length - 1) >> 1, seconds.length >> 1]
  return { lifeTime: { averageSeconds, medianSeconds: (seconds[low]! + seconds[high]!) / 2 } }
}
