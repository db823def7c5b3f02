// Persistent volumes of an instance: made with its first task, and found again for later ones.

import type { Space } from '../../framework/packing.ts'
import type { NewVolume } from '../../framework/volumes.ts'
import type { Resource } from '../../messages/resource.ts'
import { Resources } from '../../resources/resources.ts'
import type { App, PersistentVolume } from '../model/app.ts'
import type { Instance, LocalVolume } from '../model/instance.ts'
import { mismatch } from './constraints.ts'
import { flat } from '../model/ids.ts'

export const persistentVolumes = (app: App): readonly PersistentVolume[] =>
  (app.container?.volumes ?? []).filter(volume => 'persistent' in volume)

/** The records of an instance's new volumes. `uuid`: the instance's. */
export const newVolumes = (app: App, uuid: string): readonly LocalVolume[] =>
  persistentVolumes(app).map(({ containerPath }) => ({
    containerPath,
    uuid,
    persistenceId: `${flat(app.id)}#${containerPath}#${uuid}`,
  }))

/** The instance's volumes in an offer; undefined if one is not there. */
export function volumesOf({ localVolumes: all }: Instance, space: Space): Resources | undefined {
  const ids = new Set(all.map(({ persistenceId }) => persistenceId))
  const found = space.resources.filter(({ disk }) => ids.has(disk?.persistence?.id ?? ''))
  return found.kinds().length === ids.size ? found : undefined
}

/** Finds a place for each of the app's volumes that are to be made. Returns a string that names the volume if one does not fit. */
export function disksFor(
  app: App,
  volumes: readonly LocalVolume[],
  free: Resources,
): readonly NewVolume[] | string {
  let left = free
  const found: NewVolume[] = []
  for (const { containerPath, persistenceId: id } of volumes) {
    const volume = persistentVolumes(app).find(other => other.containerPath === containerPath)!
    const disk = diskFor(volume, left)
    const { size, type } = volume.persistent
    if (!disk) {
      const kind = type === 'root' ? '' : ` on a disk of type '${type}'`
      return `needs ${size} MB for the volume '${containerPath}'${kind}, which this offer does not have`
    }
    left = left.subtract(disk)
    found.push({ id, path: containerPath, disk })
  }
  return found
}

function diskFor({ persistent }: PersistentVolume, free: Resources): Resources | undefined {
  const { type, size, maxSize = Infinity, profileName, constraints } = persistent
  const fitting = free.filter(({ disk, name }) => {
    const { source } = disk ?? {}
    const path = source?.path?.root ?? source?.mount?.root ?? ''
    return (
      name === 'disk' &&
      disk?.persistence === undefined &&
      (source?.type.toLowerCase() ?? 'root') === type &&
      (profileName === undefined || source?.profile === profileName) &&
      constraints.every(constraint => mismatch(constraint, path) === undefined)
    )
  })
  const sizeOf = ({ scalar }: Resource): number => scalar?.value ?? 0
  const [smallest] = fitting
    .list()
    .filter(
      resource => sizeOf(resource) >= size && (type !== 'mount' || sizeOf(resource) <= maxSize),
    )
    .toSorted((a, b) => sizeOf(a) - sizeOf(b))
  // A mounted disk becomes a volume as a whole.
  return (
    smallest &&
    Resources.of([type === 'mount' ? smallest : { ...smallest, scalar: { value: size } }])
  )
}
