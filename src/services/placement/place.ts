// From an offer to a task of an app, or to the reason why there is none. Pure.

import type { Space } from '../../framework/packing.ts'
import { makeVolumes } from '../../framework/volumes.ts'
import type { OfferOperation } from '../../messages/operation.ts'
import { Resources } from '../../resources/resources.ts'
import type { App } from '../model/app.ts'
import type { Instance } from '../model/instance.ts'
import { fit } from './fit.ts'
import { newInstanceId, taskId, taskNumber } from '../model/ids.ts'
import type { Placing } from './placing.ts'
import type { Miss } from '../model/reason.ts'
import { labelsFor } from './reservation.ts'
import { shutdownDelayMs } from './shutdown-delay.ts'
import { siteOf } from './site.ts'
import type { Taken } from './take.ts'
import { taskInfo } from './task.ts'
import { newVolumes, volumesOf } from './volumes.ts'

/** A placed instance. `operations` are in the order that `Scheduler.accept` needs. */
export interface Placed {
  readonly operations: readonly OfferOperation[]
  readonly instance: Instance
}

/**
 * Puts an instance into what is left of an offer. If it fits, its resources are subtracted from `space`, and a new instance is added to `instances`.
 *
 * GROUP_BY may refuse an offer now and want it later in the same round, when other groups have their share. So a caller with more instances to place
 * tries all spaces again, until none is taken.
 */
export function place(app: App, space: Space, placing: Placing): Placed | Miss {
  const { resumed, instances } = placing
  const uuid = resumed ? '' : placing.random.uuid()
  const found = fit(app, space, placing, uuid)
  if ('reason' in found) return found
  // An instance with volumes has its place already.
  const why = resumed
    ? undefined
    : instances.uneven(app, space, other => !('reason' in fit(app, other, placing, uuid)))
  if (why !== undefined) return { reason: 'UnfulfilledConstraint', message: why }
  return launch(app, space, placing, uuid, found)
}

function launch(
  app: App,
  space: Space,
  { resumed, instances, nowMs, defaults, enforcesRole = false }: Placing,
  uuid: string,
  { task, executor, ports, disks }: Taken,
): Placed {
  const id = resumed?.id ?? newInstanceId(app.id, uuid)
  const nextTask = taskId(id, resumed ? taskNumber(resumed.taskId) + 1 : 1)
  const site = siteOf(space)
  const volumes = resumed ? volumesOf(resumed, space)! : Resources.empty
  const { principal, environmentPrefix: prefix } = defaults
  const by = { labels: labelsFor(space, id), ...(principal !== undefined && { principal }) }
  const made = disks.length > 0 ? makeVolumes(app.role, disks, task.add(executor), by) : undefined
  const listed = made?.reserved ?? ((resources: Resources) => resources.list())
  const info = taskInfo(app, {
    taskId: nextTask,
    host: site.host,
    agentId: site.agentId,
    ports,
    prefix,
    shutdownDelayMs: shutdownDelayMs(app, defaults),
    enforcesRole,
    resources: [...listed(task), ...volumes.list(), ...(made?.volumes ?? [])],
    ofExecutor: listed(executor),
  })
  const used = [task, executor, volumes, ...disks.map(({ disk }) => disk)]
  space.resources = space.resources.subtract(Resources.sum(used))
  const instance: Instance = {
    id,
    appId: app.id,
    version: app.versionInfo.lastConfigChangeAt,
    taskId: nextTask,
    state: 'TASK_STAGING',
    goal: 'run',
    ...site,
    role: app.role,
    ports: ports.map(({ number }) => number),
    ipAddresses: [],
    localVolumes: resumed?.localVolumes ?? newVolumes(app, uuid),
    stagedAtMs: nowMs,
    health: [],
    isReady: app.readinessChecks.length === 0,
  }
  if (!resumed) instances.add(instance)
  const launched: OfferOperation = { type: 'LAUNCH', launch: { task_infos: [info] } }
  return { operations: [...(made?.operations ?? []), launched], instance }
}
