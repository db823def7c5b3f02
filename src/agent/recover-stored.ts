// Reservations and volumes outlive agents: any agent that starts in a work directory takes over those that are stored there.

import { checked } from '../base/checked.ts'
import { messageOf, UserError } from '../base/errors.ts'
import type { Logger } from '../base/log.ts'
import type { Resource } from '../messages/resource.ts'
import { describe } from '../resources/format.ts'
import { Resources } from '../resources/resources.ts'
import { StoredRecord } from './checkpoint/records.ts'
import { fromOneLine } from './checkpoint/lines.ts'
import type { CheckpointDisk } from './machine/disk/checkpoint-disk.ts'
import { storedResourcesPath } from './machine/disk/meta-paths.ts'
import type { VolumeFiles } from './machine/disk/volume-files.ts'
import { overlay, persistentVolumesIn, withReserved } from './state/stored-resources.ts'

/** Rejects with a `UserError` if the record cannot be read: without it the agent would offer resources that are not free. */
export async function recoverStored(
  disk: CheckpointDisk,
  workDir: string,
): Promise<StoredRecord | undefined> {
  const path = storedResourcesPath(workDir)
  const text = await disk.read(path)
  if (text === undefined) return undefined
  try {
    return checked(StoredRecord, fromOneLine(text))
  } catch (error) {
    throw new UserError(
      'data_damaged',
      `Cannot read the agent's reservations and volumes: ${path}: ${messageOf(error)}.`,
      { hint: `Restore the file. ${discardHint(path)}`, cause: error },
    )
  }
}

const discardHint = (path: string): string =>
  `To discard all reservations and volumes, remove ${path}; the volumes' data stays on disk until you delete it, but tasks can no longer use it.`

export interface ResourceConfig {
  readonly workDir: string
  readonly resources: readonly Resource[]
  readonly detected?: readonly string[]
}

/**
 * The agent's resources, with room for the stored reservations and volumes: an amount that no flag names is raised to the stored amount if
 * needed. Throws a `UserError` if `--resources` names less.
 */
export function coverReservations(
  { workDir, resources, detected = [] }: ResourceConfig,
  list: readonly Resource[],
  log: Pick<Logger, 'warn'>,
): readonly Resource[] {
  if (list.length === 0) return resources
  const stored = Resources.of(list)
  const covering = withReserved(resources, detected, stored)
  if (covering !== resources) {
    log.warn('the host has fewer resources than are reserved; offering the previous amounts')
  }
  const { missing } = overlay(Resources.of(covering), stored)
  if (missing.length === 0) return covering
  throw new UserError(
    'conflict',
    `The agent's reservations exceed its resources: ${describe(Resources.of(missing))} does not fit into ${describe(Resources.of(resources))}.`,
    {
      hint: `Start the agent with its previous --resources, unreserve through the master, then restart it with less (the disk of a volume is freed only by destroying the volume, which deletes its data). ${discardHint(storedResourcesPath(workDir))}`,
    },
  )
}

/**
 * Deletes the data of volumes that a previous agent process had begun to delete, and logs which volumes have lost their data. Resolves with the
 * volumes whose data is still there.
 */
export async function recoverVolumes(
  { removing, resources }: StoredRecord,
  volumes: VolumeFiles,
  log: Logger,
): Promise<Resource[]> {
  const left: Resource[] = []
  for (const volume of removing) {
    try {
      await volumes.remove(volume)
    } catch (error) {
      left.push(volume)
      log.error({ error: messageOf(error) }, 'failed to delete the data of a destroyed volume')
    }
  }
  for (const volume of persistentVolumesIn(Resources.of(resources)).list()) {
    try {
      volumes.find(volume)
    } catch (error) {
      log.error({ error: messageOf(error) }, 'tasks with this volume will fail')
    }
  }
  return left
}
