// The directories of persistent volumes: a real disk is in system-volume-files.ts.

import type { Resource } from '../../../messages/resource.ts'

/** Where the data of a volume is. */
export interface VolumeLocation {
  readonly id: string
  readonly path: string
  readonly isWholeDisk: boolean
}

/** `make` and `remove` reject if the disk cannot do it; the message says why. */
export interface VolumeFiles {
  /** Creates the directory of a new volume. What is in it already stays. */
  make(volume: Resource): Promise<void>
  /** Deletes a volume's data. Of a disk of kind MOUNT only the root stays. Does nothing if there is no data. */
  remove(volume: Resource): Promise<void>
  /** Throws a `UserError` if the data of a volume is not there. */
  find(volume: Resource): void
}

/** For agents whose tasks have no files. */
export const noVolumeFiles: VolumeFiles = {
  make: () => Promise.resolve(),
  remove: () => Promise.resolve(),
  find: () => {},
}
