// Queries over the records of deployments.

import type { TaskState } from '../../messages/status.ts'
import type { AppId } from '../model/app.ts'
import type { Deployment } from '../model/deployment.ts'
import type { Failure } from '../model/instance.ts'

/** Terminal states that count as a failure of the definition, unlike a lost agent. */
export const FAILURE_STATES: ReadonlySet<TaskState> = new Set<TaskState>([
  'TASK_FAILED',
  'TASK_FINISHED',
  'TASK_ERROR',
  'TASK_KILLED',
])

/**
 * The deployment after a failure of an instance; the same object if the failure does not count
 * against it.
 */
export function countFailure(
  deployment: Deployment,
  { appId, version, state }: Failure,
): Deployment {
  const isNew = deployment.after[appId]?.versionInfo.lastConfigChangeAt === version
  if (!isNew || !FAILURE_STATES.has(state)) return deployment
  const { failures = {} } = deployment
  return { ...deployment, failures: { ...failures, [appId]: (failures[appId] ?? 0) + 1 } }
}

/**
 * The running deployments that lock any of these apps: those that affect one of them. No lock is
 * stored anywhere, so none can be left behind.
 */
export function deploymentsLocking(
  deployments: Iterable<Deployment>,
  apps: Iterable<AppId>,
): readonly Deployment[] {
  const ids = [...apps]
  return [...deployments].filter(({ before, after }) =>
    ids.some(id => Object.hasOwn(before, id) || Object.hasOwn(after, id)),
  )
}
