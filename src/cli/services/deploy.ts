// mesos deploy: makes the services of a Compose file run.

import { UserError } from '../../base/errors.ts'
import { defineFlags, flag } from '../../base/flags.ts'
import { marathonOf, servicesFlags } from '../client/scheduler.ts'
import { isSure, yesFlag } from '../shell/confirm.ts'
import type { Command } from '../shell/main.ts'
import { jsonFlag, show } from '../shell/output.ts'
import { change } from './api.ts'
import { composeFile, notesText, overrideText } from './compose-file.ts'
import { appsOf, planJson, planOf, planText, summary } from './plan.ts'
import { follow, forced, waitFlags } from './progress.ts'

const flags = defineFlags({
  ...servicesFlags,
  ...yesFlag,
  ...waitFlags,
  ...jsonFlag,
  dry_run: flag.boolean({ help: 'Show what would change, and change nothing.', default: false }),
  project_name: flag.string({
    help: 'Group of the services. Default: the name in the file, or that of its directory.',
    example: 'shop',
  }),
  env_file: flag.string({
    help: 'File with variables for the Compose file. Default: .env beside it.',
    example: 'production.env',
  }),
  profile: flag.list({ help: 'Also services with one of these profiles.', example: 'debug' }),
  containerizer: flag.choice(['docker', 'mesos'], {
    help: 'What runs images on the agents: Docker (their --containerizers has docker), or they themselves.',
    default: 'docker',
  }),
})

export const deployCommand: Command<typeof flags> = {
  name: 'mesos deploy',
  summary:
    "Makes the services of a Compose file run. Shows what will change, asks, and replaces instances one by one. 'mesos rollback' goes back.",
  flags,
  hasHyphens: true,
  positionals: [
    {
      name: 'FILE',
      help: 'The Compose file, or - for standard input. Default: compose.yaml in this directory.',
    },
  ],
  examples: [
    'mesos deploy',
    'mesos deploy shop/compose.yaml --dry-run',
    'mesos deploy --yes --timeout=10mins',
  ],
  run: async (given, { positional: [path] }) => {
    const file = await composeFile({ ...given, path })
    const first = file.convert()
    if (!first.group) {
      const mistakes = { ...first, notes: first.notes.filter(({ isRefused }) => isRefused) }
      throw new UserError(
        'invalid_value',
        `Nothing was changed.\n${notesText(file.path, mistakes).trimEnd()}`,
      )
    }
    const server = await marathonOf(given)
    const { id } = first.group
    const present = await appsOf(server, id)
    const converted = file.convert(app => present.get(app)?.instances)
    const { group = first.group } = converted
    process.stderr.write(overrideText(file) + notesText(file.path, converted))
    const steps = await planOf(server, id, group, present)
    if (steps.length === 0) {
      show(given.json, { group: id, steps }, () => `${id} is as ${file.path} says.\n`)
      return 0
    }
    show(given.json, { group: id, steps: planJson(steps) }, () => planText(steps))
    if (given.dry_run) return 0
    if (!(await isSure(given, `${summary(steps)} in ${id} at ${server.address}`))) return 1
    const begun = await change(server, forced(`/v2/groups${id}`, given), {
      method: 'PUT',
      call: group,
    })
    return follow(
      server,
      begun,
      steps.filter(({ after }) => after).map(step => step.id),
      given,
    )
  },
}
