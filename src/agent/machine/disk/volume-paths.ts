// Where persistent volumes keep their data. The layout is Mesos':
//
//   ROOT    <work_dir>/volumes/roles/<role>/<id>/
//   PATH    <root>/volumes/roles/<role>/<id>/
//   MOUNT   <root>/                                   the whole disk
//
// Relative roots are below the work directory. No part of a path comes from an agent's id, so that a new agent in the same work directory
// finds the data.

import { posix } from 'node:path'
import type { Resource } from '../../../messages/resource.ts'
import { reservationsOf } from '../../../resources/reservations.ts'
import { whyNoPathSegment } from './paths.ts'

/** Path of the directory in which a disk has its volumes. */
export const volumesDir = (root: string): string => posix.join(root, 'volumes')

/** The root of a disk of kind PATH or MOUNT; undefined for the disk of the work directory. */
export function diskRoot(workDir: string, { disk }: Resource): string | undefined {
  const { path, mount } = disk?.source ?? {}
  const root = path?.root ?? mount?.root
  return root === undefined ? undefined : posix.resolve(workDir, root)
}

/** Whether a volume is a whole disk. */
export const isWholeDisk = ({ disk }: Resource): boolean => disk?.source?.type === 'MOUNT'

/** Path of a volume's data. Expects a volume that `whyNoVolume` accepts. */
export function volumePath(workDir: string, volume: Resource): string {
  const root = diskRoot(workDir, volume) ?? workDir
  if (isWholeDisk(volume)) return root
  // No role has a space in its name, so two roles never have the same directory.
  const role = roleOf(volume)!.replaceAll('/', ' ')
  return `${volumesDir(root)}/roles/${role}/${volume.disk!.persistence!.id}`
}

/**
 * This file names the role whose data is on a whole disk. It outlives the agent's record of its volumes, which people may remove: another
 * role must not find the data then.
 */
export const ownerPath = (workDir: string, root: string): string =>
  `${volumesDir(workDir)}/disks/${diskName(root)}`

/** This file exists while a whole disk is in that phase of a fill (see fill-volume.ts). */
export const fillRecordPath = (
  workDir: string,
  root: string,
  phase: 'writing' | 'moving',
): string => `${volumesDir(workDir)}/fills/${diskName(root)}.${phase}`

const diskName = (root: string): string => root.slice(1).replaceAll('/', ' ')

export const roleOf = (volume: Resource): string | undefined => reservationsOf(volume).at(-1)?.role

/** Why the agent cannot keep such a volume; undefined if it can. */
export function whyNoVolume(volume: Resource): string | undefined {
  const { persistence, source } = volume.disk ?? {}
  if (!persistence) return 'it has no persistence id'
  if (roleOf(volume) === undefined) return 'its disk is not reserved'
  const why = whyNoPathSegment(persistence.id)
  if (why !== undefined) return `its id '${persistence.id}' ${why}`
  if (!source) return undefined
  if (source.type !== 'PATH' && source.type !== 'MOUNT') {
    return `this agent has no disks of kind ${source.type}`
  }
  const { root } = source.path ?? source.mount ?? {}
  return root === undefined ? `its disk of kind ${source.type} has no root` : undefined
}
