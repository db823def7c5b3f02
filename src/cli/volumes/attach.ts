// mesos volume attach.

import { UserError } from '../../base/errors.ts'
import { defineFlags, flag } from '../../base/flags.ts'
import { servicesFlags } from '../client/scheduler.ts'
import type { Command } from '../shell/main.ts'
import { jsonFlag, show } from '../shell/output.ts'
import { clean } from '../shell/table.ts'
import {
  forceFlag,
  fullName,
  inventoryOf,
  labelOf,
  requireReplaceable,
  requireScheduler,
  requireUnused,
  type Volume,
} from './inventory.ts'
import { matchingVolumes, onlyVolume, resolveSlot, VOLUME } from './names.ts'
import { attachVolume } from './scheduler.ts'

const flags = defineFlags({
  ...servicesFlags,
  ...jsonFlag,
  ...forceFlag,
  replica: flag.integer({
    help: 'Attach it to this replica of the service.',
    defaultText: 'its present replica, or 0',
    min: 0,
  }),
})

export const attachCommand: Command<typeof flags> = {
  name: 'mesos volume attach',
  summary:
    'Makes a volume the one that a service gets under a name. The volume that had the name is kept.',
  flags,
  positionals: [
    VOLUME,
    {
      name: 'NAME',
      help: 'Give it this name, such as /shop/dbdata. By default it keeps its name.',
    },
  ],
  examples: ['mesos volume attach /old/dbdata /shop/dbdata', 'mesos volume attach ID --replica=1'],
  run: async (given, { positional: [text = '', newName] }) => {
    const inventory = await inventoryOf(given)
    const { volumes } = inventory
    const scheduler = requireScheduler(inventory)
    const volume = onlyVolume(text, matchingVolumes(text, volumes, false))
    const { id, managed } = volume
    if (!managed) {
      throw new UserError('invalid_value', `Volume ${labelOf(volume)} is no volume of a service.`, {
        hint: `To copy its data: mesos volume backup '${id}' | mesos volume restore /GROUP/NAME --agent=HOST`,
      })
    }
    const { name, replica: named } = newName === undefined ? managed : resolveSlot(newName, volumes)
    const slot = { name, replica: given.replica ?? named ?? managed.replica ?? 0 }
    const former = matchingVolumes(fullName(slot), volumes, false).find(each => each !== volume)
    requireUnused(volume)
    if (former) requireReplaceable(former, given.force)
    await attachVolume(scheduler, id, slot)
    show(
      given.json,
      { volume: id, ...slot, former: former?.id },
      () => `${clean(`Volume ${id} is now '${fullName(slot)}'.`)}\n${keptText(former)}`,
    )
    return 0
  },
}

/** Tells what became of the volume that was replaced. */
export function keptText(former: Volume | undefined): string {
  if (!former) return ''
  const { id, agentId, hostname, holding, managed } = former
  const attach = `mesos volume attach '${id}' --replica=${managed?.replica}`
  const lines = holding
    ? [
        `The former volume on ${hostname} is kept, unused.`,
        `  To go back to it:  ${attach}`,
        `  To delete it:      mesos volume destroy '${id}'`,
      ]
    : [
        `The former volume is not available: its agent ${agentId} on ${hostname} is gone or unreachable.`,
        `  To go back to it if the agent returns:  ${attach}`,
        `  To forget it if it never returns:       mesos volume destroy '${id}' --force`,
      ]
  return lines.map(line => `${clean(line)}\n`).join('')
}
