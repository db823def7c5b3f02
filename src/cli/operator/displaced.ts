// Reports on the services whose instances a drain displaces.

import { UserError } from '../../base/errors.ts'
import { findMarathon } from '../client/scheduler.ts'
import { type App, listApps } from '../services/api.ts'
import { isGlobal } from '../services/plan.ts'
import { isReady, stateText } from '../services/status.ts'

/** Returns a line for each displaced service that needs attention. */
export type Displaced = (isDrained: boolean) => Promise<readonly string[]>

/** Must be called before the drain starts, while the instances are still on the agent. */
export async function displacedFrom(
  given: Parameters<typeof findMarathon>[0],
  agentId: string,
): Promise<Displaced> {
  const unknown = (error: unknown): readonly string[] => {
    if (!(error instanceof UserError)) throw error
    return [`The state of services is unknown: ${error.message}`]
  }
  let server = await findMarathon(given).catch((error: unknown) => void unknown(error))
  if (!server) return () => Promise.resolve([])
  let before: readonly App[]
  try {
    before = (await listApps(server, '&embed=apps.tasks')).filter(
      app => !isGlobal(app) && app.tasks?.some(task => task['slaveId'] === agentId),
    )
  } catch (error) {
    const lines = unknown(error)
    return isDrained => Promise.resolve(isDrained ? lines : [])
  }
  return async isDrained => {
    if (before.length === 0) return []
    try {
      server ??= await findMarathon(given)
      const apps = new Map((await listApps(server)).map(app => [app.id, app]))
      return before.flatMap(old => displacedText(old, apps.get(old.id), isDrained) ?? [])
    } catch (error) {
      // Another scheduler may be elected meanwhile.
      server = undefined
      return unknown(error)
    }
  }
}

function displacedText(before: App, app: App | undefined, isDrained: boolean): string | undefined {
  if (!app) return undefined
  const { id, instances, lastTaskFailure: failure } = app
  const hasFailed = failure && failure.timestamp !== before.lastTaskFailure?.timestamp
  const state = stateText(app)
  const isFailureNews = hasFailed && !isReady(app) && !state.startsWith('failing')
  const why = isFailureNews ? `${state}; an instance failed: ${failure.message}` : state
  if (!isDrained) return isReady(app) && app.waitsFor === '' ? undefined : `${id}: ${why}`
  const available = app.tasksRunning - app.tasksUnhealthy
  if (isReady(app) && available >= instances) return undefined
  return `${id} is ${available > 0 ? 'degraded' : 'down'} (${available} of ${instances} available): ${why}`
}
