// Adds persistent volumes to a running container whose executor got another task.

import { machinePaths } from '../../machine/disk/machine-paths.ts'
import type { PersistentVolume } from '../spec/persistent-volumes.ts'
import type { VolumeUse } from '../spec/volume-use.ts'
import { persistentMounts } from '../spec/volumes.ts'
import type { RunningContainer, ContainerExec } from './container-exec.ts'

/**
 * Mounts the volumes in the container's own mount namespace. A container without that namespace gets links in its sandbox. Rejects with a
 * `UserError` if the container cannot see a volume.
 */
export async function addVolumes(
  containerId: string,
  volumes: readonly PersistentVolume[],
  container: RunningContainer | undefined,
  { exec, uses }: { readonly exec: ContainerExec; readonly uses: VolumeUse },
): Promise<void> {
  const plan = container?.plan
  if (!plan || plan.root || !plan.namespaces.has('mount')) {
    return uses.add(containerId, volumes, plan?.root ? undefined : container?.cwd, plan?.owner)
  }
  uses.use(containerId, volumes, plan.owner)
  await exec.mount(containerId, persistentMounts({ volumes }, machinePaths))
}
