// Persistent volumes as containers see them: directories that appear in the sandbox but outlive it. They come from a task's resources, and
// the volumes of `ContainerInfo` (volumes.ts) may point into them.

import type { Resource } from '../../../messages/resource.ts'
import { isWholeDisk, volumePath } from '../../machine/disk/volume-paths.ts'
import { normalizePath } from './mount.ts'

export interface PersistentVolume {
  readonly id: string
  /** Path of the data on the host. */
  readonly path: string
  /** Where the container sees the volume; a relative path is in the sandbox. */
  readonly containerPath: string
  readonly isReadOnly: boolean
  /** Several containers may use the volume concurrently. */
  readonly isShared: boolean
  /** The volume is a whole disk (a MOUNT disk), so the size of that disk bounds the volume. */
  readonly isWholeDisk: boolean
  readonly sizeMb: number
}

/** The persistent volumes among `resources`. The agent has already checked that these resources are its own. */
export function persistentVolumes(
  resources: readonly Resource[] = [],
  workDir: string,
): PersistentVolume[] {
  const found = new Map<string, PersistentVolume>()
  for (const resource of resources) {
    const { persistence, volume } = resource.disk ?? {}
    if (!persistence || !volume) continue
    const path = volumePath(workDir, resource)
    // Several tasks of an executor may name the same shared volume.
    found.set(`${path}\n${volume.container_path}`, {
      id: persistence.id,
      path,
      containerPath: volume.container_path,
      isReadOnly: volume.mode === 'RO',
      isShared: resource.shared !== undefined,
      isWholeDisk: isWholeDisk(resource),
      sizeMb: resource.scalar?.value ?? 0,
    })
  }
  return [...found.values()]
}

/** A directory of the host, and a path below it. */
export interface Source {
  readonly source: string
  readonly below: string
  readonly isReadOnly: boolean
}

/**
 * Where a path of a sandbox really leads: into a persistent volume that the container sees there, or to the sandbox itself. On the host
 * the volume's place in the sandbox is an empty directory or a link.
 */
export function inSandboxWith(
  volumes: readonly PersistentVolume[],
  sandbox: string,
  path: string,
): Source {
  const below = normalizePath(path)
  for (const { containerPath, path: source, isReadOnly } of volumes) {
    if (containerPath.startsWith('/')) continue
    const at = normalizePath(containerPath)
    if (below === at || below.startsWith(`${at}/`)) {
      return { source, below: below.slice(at.length + 1), isReadOnly }
    }
  }
  return { source: sandbox, below, isReadOnly: false }
}
