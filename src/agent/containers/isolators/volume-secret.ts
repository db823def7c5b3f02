// volume/secret: secrets that a container sees as files in memory, which nobody else sees.
//
// The files are in a ramfs. When memory is scarce, the kernel may write a tmpfs to the disk, but never a ramfs. The ramfs disappears with
// the last process of the container's mount namespace, even if the agent is dead. The files belong to the container's account and are
// read-only: the memory of a ramfs counts against no limit, so they must not grow.

import type { MachinePaths } from '../../machine/disk/machine-paths.ts'
import { makeDirectories } from '../../machine/disk/make-directories.ts'
import type { Isolator } from './isolator.ts'
import { kindOf, resolveMountPoint, refused } from '../spec/volumes.ts'

/** Limit for all secrets of a container together, since their memory does not count against the container's. */
const MAX_BYTES = 2 ** 20

/**
 * `directory` is empty on the host. In its own mount namespace, a container mounts its secrets there, and binds them to their places.
 */
export function secretIsolator(directory: string, machine: MachinePaths): Isolator {
  return {
    name: 'volume/secret',
    recover: () => makeDirectories(directory),
    prepare: (config, plan) => {
      let sizeBytes = 0
      for (const volume of config.info?.volumes ?? []) {
        if (kindOf(volume) !== 'secret') continue
        const data = Buffer.from(volume.source!.secret!.value!.data, 'base64')
        sizeBytes += data.length
        if (sizeBytes > MAX_BYTES) {
          throw refused('the secrets of a container exceed 1MB in total')
        }
        const at = resolveMountPoint(volume, config, 'file', machine)
        const source = `${directory}/${plan.secrets.length}`
        plan.secrets.push({ path: at.path, data, owner: config.account })
        plan.mounts.push({ kind: 'bind', isFile: true, source, at, isReadOnly: true })
      }
      if (plan.secrets.length > 0) plan.namespaces.add('mount')
    },
  }
}
