// A persistent volume as an object of its own. Apps claim volumes by name and instances attach to
// them, but a volume outlives both: only a request that names it destroys it.

import { posix } from 'node:path'
import type { App, PersistentVolume } from './app.ts'
import type { Site } from './site.ts'

export interface VolumeRecord {
  /** The persistence id. The agent stores it with the data, so it outlives the agent's own id. */
  readonly id: string
  /** `/shop/dbdata`; `/shop/db:data` for a volume whose definition has no name. */
  readonly name: string
  /** An app with N instances uses the replicas 0 to N-1. Absent: no app uses the volume. */
  readonly replica?: number
  /** `creating`: the agent has not confirmed the volume. No task is launched on it before that. */
  readonly phase: 'creating' | 'created' | 'destroying'
  readonly sizeMb: number
  readonly role: string
  /** The agent that has the volume. */
  readonly site: Site
  readonly createdAtMs: number
  /** It was to be destroyed before the agent confirmed its creation, so it may never exist. */
  readonly isUnconfirmed?: true
  /** No task has been launched on the volume, and no backup was restored into it. */
  readonly isBlank?: true
  /**
   * The volume comes from a store without volume records. `pending`: that store does not tell which
   * replica it is.
   */
  readonly migration?: 'pending' | 'done'
  /** Agents that have a copy, such as clones of the machine. A copy is stale, and never used. */
  readonly copies?: readonly string[]
}

/** Whether the volume holds the data of a replica, also if it is not yet known of which. */
export const isAssigned = ({ replica, migration }: VolumeRecord): boolean =>
  replica !== undefined || migration === 'pending'

/** A persistent volume of an app's definition, with its absolute name. */
export interface Claim extends PersistentVolume {
  readonly name: string
}

export const unnamedVolume = (appId: string, containerPath: string): string =>
  `${appId}:${containerPath}`

export function claimsOf({ id, container }: Pick<App, 'id' | 'container'>): readonly Claim[] {
  return (container?.volumes ?? []).flatMap(volume => {
    if (!('persistent' in volume)) return []
    const { name } = volume.persistent
    return {
      ...volume,
      name:
        name === undefined
          ? unnamedVolume(id, volume.containerPath)
          : posix.resolve(posix.dirname(id), name),
    }
  })
}

const MAX_NAME_LENGTH = 190

/** Validates a user's name for a volume. Returns the problem, if any. */
export const volumeNameProblem = (name: string): string | undefined =>
  name.length <= MAX_NAME_LENGTH && /^\/?\w[\w.-]*(\/\w[\w.-]*)*$/.test(name)
    ? undefined
    : `must be like "dbdata" or "/shop/dbdata": at most ${MAX_NAME_LENGTH} letters, digits, '_', '.' and '-'`

/** `shop_db#data#<uuid>`, as in Marathon. */
export const persistenceId = (owner: string, containerPath: string, uuid: string): string =>
  `${owner.slice(1).replaceAll('/', '_')}#${containerPath}#${uuid}`

export const uuidOf = (id: string): string => id.slice(id.lastIndexOf('#') + 1)

export const containerPathOf = (id: string): string =>
  id.slice(id.indexOf('#') + 1, id.lastIndexOf('#'))

/** The name for a volume of which only the persistence id is known. */
export const nameFromId = (id: string): string =>
  unnamedVolume(`/${id.slice(0, id.indexOf('#')).replaceAll('_', '/')}`, containerPathOf(id))

/** The id under which the result of an operation on the volume comes back. */
export const operationId = (kind: 'create' | 'destroy', { id }: Pick<VolumeRecord, 'id'>): string =>
  `${kind}-${id.slice(-200)}`
