// Finds a service by any unique part of its id.

import { UserError } from '../../base/errors.ts'
import type { Server } from '../client/caller.ts'
import { chosen } from '../client/choose.ts'
import { marathonOf } from '../client/scheduler.ts'
import { type App, appsAt } from './api.ts'

export const SERVICE = {
  name: 'SERVICE',
  required: true,
  help: "Any part of the service's id that no other one has.",
}

/** For shell completion: ids, and their last parts. */
export async function serviceNames(given: Parameters<typeof marathonOf>[0]): Promise<string[]> {
  const apps = await appsAt(await marathonOf(given))
  return apps.flatMap(({ id }) => [id, id.slice(id.lastIndexOf('/') + 1)])
}

export async function serviceMeant(server: Server, said: string): Promise<App> {
  const apps = await appsAt(server)
  const found = chosen(said, apps, {
    kind: 'service',
    idOf: ({ id }) => id,
    // `web` matches /shop/web in preference to /shop/web-admin.
    namesOf: ({ id }) => [id.slice(1), id.slice(id.lastIndexOf('/') + 1)],
    isAlive: () => true,
    hint: 'Give more of its id.',
  })
  if (found) return found
  throw new UserError('not_found', `There is no service '${said}'.`, {
    hint: "List them with 'mesos service list'.",
  })
}

/** For destructive commands, which take only a whole id or its whole last part. */
export async function serviceNamed(server: Server, name: string): Promise<App> {
  const apps = await appsAt(server)
  const exact = apps.find(({ id }) => id === name)
  const [found, ...others] = exact
    ? [exact]
    : apps.filter(({ id }) => id === `/${name}` || id.slice(id.lastIndexOf('/') + 1) === name)
  if (!found) {
    throw new UserError('not_found', `No service has the name '${name}'.`, {
      hint: "Give a whole name. 'mesos service list' shows them.",
    })
  }
  if (others.length === 0) return found
  const ids = [found, ...others].map(({ id }) => id).join(', ')
  throw new UserError('invalid_value', `'${name}' is the name of several services: ${ids}.`, {
    hint: 'Give the whole id, with its first slash.',
  })
}
