// The id and the earlier versions of a stack: the group that `mesos deploy` creates for a file.

import * as v from 'valibot'
import { UserError } from '../../base/errors.ts'
import type { Server } from '../client/caller.ts'
import { type App, readIfFound } from './api.ts'
import { composeFile } from './compose-file.ts'
import { appsOf } from './plan.ts'

/** Converts a project name to the id of the group that `mesos deploy` creates for it. */
export async function groupNamed(name: string): Promise<string> {
  const { slug } = await import('../../compose/compose.ts')
  const parts = name.split('/').filter(part => part !== '')
  // In a URL these would mean another group, up to the root with all services.
  if (parts.some(part => part === '.' || part === '..')) {
    throw new UserError('invalid_value', `'${name}' is a path, not the name of a stack.`)
  }
  return `/${parts.map(part => slug(part) || encodeURIComponent(part)).join('/')}`
}

/**
 * The group of the Compose file in this directory. The file need not be deployable: its variables
 * may have been set only for `mesos deploy`.
 */
export async function groupOfComposeFile(command: string): Promise<string> {
  const id = (await composeFile({})).groupId()
  if (id !== undefined) return id
  throw new UserError(
    'invalid_value',
    'Cannot determine the stack: the Compose file in this directory is invalid, or its name uses a variable that is not set.',
    { hint: `Pass the name of the stack: ${command} shop` },
  )
}

export interface PastVersion {
  readonly version: string
  /** The version that followed it. */
  readonly until: string
  readonly apps: ReadonlyMap<string, App>
}

export const groupVersions = (server: Server, group: string): Promise<readonly string[]> =>
  readIfFound(server, `/v2/groups${group}/versions`, v.array(v.string())).then(all => all ?? [])

export const versionText = ({ id, version }: App): string =>
  `${id.slice(id.lastIndexOf('/') + 1)}@${version}`

/**
 * Earlier versions in which the group had services and was different, the newest first. Each change
 * of another group makes a version, too.
 */
export async function* pastVersions(
  server: Server,
  group: string,
  current: ReadonlyMap<string, App>,
): AsyncGenerator<PastVersion, undefined> {
  const keyOf = (apps: ReadonlyMap<string, App>): string =>
    [...apps.values()].map(versionText).toSorted().join(' ')
  let last = keyOf(current)
  let until = ''
  for (const version of await groupVersions(server, group)) {
    const apps = await appsOf(server, group, version)
    const key = keyOf(apps)
    if (apps.size > 0 && key !== last) yield { version, until, apps }
    last = key
    until = version
  }
}
