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
    help: 'Replica of the service to attach the volume to.',
    defaultText: 'its current replica, or 0',
    min: 0,
  }),
})

export const attachCommand: Command<typeof flags> = {
  name: 'mesos volume attach',
  summary:
    'Attach a volume to a service under a volume name. The volume that previously had this name is kept, unused.',
  flags,
  positionals: [
    VOLUME,
    {
      name: 'NAME',
      help: 'New name, such as /shop/dbdata. Default: its current name.',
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
      throw new UserError(
        'invalid_value',
        `Volume ${labelOf(volume)} does not belong to a service.`,
        {
          hint: `To copy its data: mesos volume backup '${id}' | mesos volume restore /STACK/NAME --agent=HOST`,
        },
      )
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
      () => `${clean(`Volume ${id} is now '${fullName(slot)}'.`)}\n${previousVolumeText(former)}`,
    )
    return 0
  },
}

/** Describes the volume that was replaced. */
export function previousVolumeText(former: Volume | undefined): string {
  if (!former) return ''
  const { id, agentId, hostname, holding, managed } = former
  const attach = `mesos volume attach '${id}' --replica=${managed?.replica}`
  const lines = holding
    ? [
        `The previous volume on ${hostname} is kept, unused.`,
        `  To reattach it: ${attach}`,
        `  To delete it:   mesos volume destroy '${id}'`,
      ]
    : [
        `The previous volume is not available: its agent ${agentId} on ${hostname} is gone or unreachable.`,
        `  To reattach it if the agent returns: ${attach}`,
        `  To remove its record otherwise:      mesos volume destroy '${id}' --force`,
      ]
  return lines.map(line => `${clean(line)}\n`).join('')
}
