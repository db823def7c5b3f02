// The part of an offer that an instance would get, or what the offer lacks.

import type { Random } from '../../base/random.ts'
import type { NewVolume } from '../../framework/volumes.ts'
import { fromMilli, toMilli } from '../../resources/milli.ts'
import { Resources } from '../../resources/resources.ts'
import { type App, hasOwnExecutor } from '../model/app.ts'
import type { Instance, LocalVolume } from '../model/instance.ts'
import { choosePorts, type Port, portsIn } from './ports.ts'
import type { Miss, Reason } from '../model/reason.ts'
import { ownIn } from './reservation.ts'
import { disksFor } from './volumes.ts'

export interface Taken {
  /** Resources of the task, without volumes. For a new instance with volumes they are not reserved yet. */
  readonly task: Resources
  /** Resources of the app's custom executor; otherwise empty. */
  readonly executor: Resources
  readonly ports: readonly Port[]
  /** Volumes that are still to be made. */
  readonly disks: readonly NewVolume[]
}

const AMOUNTS: readonly [name: 'cpus' | 'mem' | 'disk' | 'gpus', reason: Reason, unit: string][] = [
  ['cpus', 'InsufficientCpus', 'cpus'],
  ['mem', 'InsufficientMemory', 'MB of memory'],
  ['disk', 'InsufficientDisk', 'MB of disk'],
  ['gpus', 'InsufficientGpus', 'gpus'],
]

/**
 * `usable`: the resources that the app may use. `volumes`: those that are to be made. `resumed`: an instance that has its volumes, and gets the
 * ports again that are kept for it.
 */
export function take(
  app: App,
  usable: Resources,
  volumes: readonly LocalVolume[],
  resumed: Instance | undefined,
  random: Random,
): Taken | Miss {
  const found = disksFor(app, volumes, usable)
  const disks = typeof found === 'string' ? [] : found
  // Sandboxes are on the agent's own disk.
  const free = usable
    .subtract(Resources.sum(disks.map(({ disk }) => disk)))
    .filter(({ disk }) => disk === undefined)

  const own = { cpus: app.cpus, mem: app.mem, disk: app.disk, gpus: app.gpus }
  const beside: Partial<typeof own> = (hasOwnExecutor(app) && app.executorResources) || {}
  for (const [name, reason, unit] of AMOUNTS) {
    if (name === 'disk' && typeof found === 'string') return { reason, message: found }
    const needed = toMilli(own[name] + (beside[name] ?? 0))
    const offered = free.scalars().get(name) ?? 0
    if (needed > offered) {
      const [needs, has] = [fromMilli(needed), fromMilli(offered)]
      return { reason, message: `needs ${needs} ${unit}, this offer has ${has}` }
    }
  }
  const kept = resumed && ownIn(free, resumed.id)
  const ports = choosePorts(app, free.ports(), random, kept?.ports())
  if (typeof ports === 'string') return { reason: 'InsufficientPorts', message: ports }
  const executor = free.find(beside)!
  const task = free.subtract(executor).find(own)!.add(portsIn(free, ports))
  return { task, executor, ports, disks }
}
