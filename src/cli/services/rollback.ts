// mesos rollback: takes all services of a group back to an earlier version.

import * as v from 'valibot'
import { UserError } from '../../base/errors.ts'
import { defineFlags, flag } from '../../base/flags.ts'
import type { Server } from '../client/caller.ts'
import { marathonOf, servicesFlags } from '../client/scheduler.ts'
import { isSure, yesFlag } from '../shell/confirm.ts'
import type { Command } from '../shell/main.ts'
import { jsonFlag, show } from '../shell/output.ts'
import { table } from '../shell/table.ts'
import { type App, change, read } from './api.ts'
import { composeFile } from './compose-file.ts'
import { versionMeant } from './history.ts'
import { appsOf, planJson, planOf, planText, summary } from './plan.ts'
import { follow, forced, waitFlags } from './progress.ts'

const flags = defineFlags({
  ...servicesFlags,
  ...yesFlag,
  ...waitFlags,
  ...jsonFlag,
  to: flag.string({
    help: 'Any part of a version that no other one has. Default: the one before the last change.',
    example: '2026-12-21T19:30',
  }),
  list: flag.boolean({ help: 'List the versions, and change nothing.', default: false }),
})

export const rollbackCommand: Command<typeof flags> = {
  name: 'mesos rollback',
  summary:
    "Takes what 'mesos deploy' has changed back to the version before, or to an earlier one.",
  flags,
  positionals: [
    {
      name: 'GROUP',
      help: 'The group of services. Default: that of the Compose file in this directory.',
    },
  ],
  examples: [
    'mesos rollback',
    'mesos rollback shop --list',
    'mesos rollback shop --to=2026-12-21T19:30',
  ],
  run: async (given, { positional: [said] }) => {
    const group = said === undefined ? await groupHere() : await groupNamed(said)
    const server = await marathonOf(given)
    const present = await appsOf(server, group)
    if (present.size === 0) throw new UserError('not_found', `There are no services in ${group}.`)
    if (given.list) {
      const versions = await distinct(server, group, present, MOST)
      const rows = versions.map(({ version, apps }) => [
        version,
        [...apps.values()].map(textOf).join(' '),
      ])
      const shown = versions.map(({ version, apps }) => ({
        version,
        services: [...apps.values()].map(({ id, version: of }) => ({ id, version: of })),
      }))
      show(given.json, shown, () =>
        rows.length === 0
          ? `${group} has no earlier version.\n`
          : table([['VERSION', 'SERVICES'], ...rows]),
      )
      return 0
    }
    const version = await versionFor(server, group, present, given.to)
    const steps = await planOf(server, group, { version }, present)
    if (steps.length === 0) {
      show(given.json, { group, version, steps }, () => `${group} is as it was then.\n`)
      return 0
    }
    show(
      given.json,
      { group, version, steps: planJson(steps) },
      () => `Back to ${version}:\n${planText(steps)}`,
    )
    if (!(await isSure(given, `${summary(steps)} in ${group} at ${server.address}`))) return 1
    const asked = { method: 'PUT', call: { version } } as const
    const begun = await change(server, forced(`/v2/groups${group}`, given), asked)
    return follow(
      server,
      begun,
      steps.filter(({ after }) => after).map(({ id }) => id),
      given,
    )
  },
}

/** Converts a project name to the id of the group that `mesos deploy` creates for it. */
async function groupNamed(said: string): Promise<string> {
  const { slug } = await import('../../compose/compose.ts')
  const parts = said.split('/').filter(part => part !== '')
  return `/${parts.map(part => slug(part) || encodeURIComponent(part)).join('/')}`
}

/** The group of the Compose file in this directory. The file need not be deployable: its variables may have been set only for `mesos deploy`. */
async function groupHere(): Promise<string> {
  const id = (await composeFile({})).groupId()
  if (id !== undefined) return id
  throw new UserError(
    'invalid_value',
    'The group of the Compose file in this directory is not known: the file has mistakes, or its name has a variable that is not set.',
    {
      hint: 'Name the group: mesos rollback shop',
    },
  )
}

/** The scheduler keeps about this many versions. */
const MOST = 50

interface Past {
  readonly version: string
  readonly apps: ReadonlyMap<string, App>
}

const versionsOf = (server: Server, group: string): Promise<readonly string[]> =>
  read(server, `/v2/groups${group}/versions`, v.array(v.string()))

async function versionFor(
  server: Server,
  group: string,
  present: ReadonlyMap<string, App>,
  said: string | undefined,
): Promise<string> {
  if (said !== undefined) return versionMeant(said, await versionsOf(server, group))
  const [last] = await distinct(server, group, present, 1)
  if (last) return last.version
  throw new UserError('not_found', `${group} has no earlier version.`)
}

const textOf = ({ id, version }: App): string => `${id.slice(id.lastIndexOf('/') + 1)}@${version}`

/** Earlier versions in which the group was different, the newest first. Each change of another group makes a version, too. */
async function distinct(
  server: Server,
  group: string,
  present: ReadonlyMap<string, App>,
  most: number,
): Promise<readonly Past[]> {
  const keyOf = (apps: ReadonlyMap<string, App>): string =>
    [...apps.values()].map(textOf).toSorted().join(' ')
  const found: Past[] = []
  let last = keyOf(present)
  for (const version of await versionsOf(server, group)) {
    if (found.length === most) break
    const apps = await appsOf(server, group, version)
    const key = keyOf(apps)
    if (apps.size > 0 && key !== last) found.push({ version, apps })
    last = key
  }
  return found
}
