// mesos volume destroy.

import { seconds } from '../../base/duration.ts'
import { UserError } from '../../base/errors.ts'
import { defineFlags, flag } from '../../base/flags.ts'
import { Holdings } from '../../messages/holding.ts'
import { OperationList } from '../../messages/operation-list.ts'
import { listAgents } from '../client/agents.ts'
import type { Masters, Server } from '../client/caller.ts'
import { readFromMaster } from '../client/request.ts'
import { callMaster } from '../client/operator-call.ts'
import { fetchReserved } from '../client/reservations.ts'
import { servicesFlags } from '../client/scheduler.ts'
import { confirm, yesFlag } from '../shell/confirm.ts'
import type { Command } from '../shell/main.ts'
import { jsonFlag, show } from '../shell/output.ts'
import { clean } from '../shell/table.ts'
import {
  inventoryOf,
  labelOf,
  requireScheduler,
  requireUnused,
  serviceOf,
  type Volume,
} from './inventory.ts'
import { matchingVolumes, onlyVolume, VOLUME } from './names.ts'
import { deleteVolume, getVolume, waitUntil } from './scheduler.ts'

type Outcome = 'destroyed' | 'destroying' | 'forgotten'

/** How long `--force` waits for the agent. The master still lists one that has just died. */
const FORCE_TIMEOUT_MS = seconds(10)

const flags = defineFlags({
  ...servicesFlags,
  ...yesFlag,
  ...jsonFlag,
  force: flag.boolean({
    help: "Remove the record of a service's volume even if its agent does not confirm. The data may stay on that machine.",
    default: false,
  }),
})

export const destroyCommand: Command<typeof flags> = {
  name: 'mesos volume destroy',
  summary: 'Destroy a persistent volume and its data, and wait for the agent to confirm.',
  flags,
  positionals: [VOLUME],
  examples: ['mesos volume destroy /shop/dbdata', 'mesos volume destroy host-7/db-1'],
  run: async (given, { positional: [text = ''] }) => {
    const inventory = await inventoryOf(given)
    const volume = onlyVolume(text, matchingVolumes(text, inventory.volumes, false))
    const { id, agentId, hostname, role, managed } = volume
    requireUnused(volume)
    if (given.force && !managed) {
      throw new UserError(
        'invalid_flags',
        `Flag '--force' applies only to volumes of services, and '${id}' is not one.`,
      )
    }
    const service = serviceOf(volume)
    const then = service ? `; service ${service} then starts on a new, empty volume` : ''
    const what = `destroys volume ${labelOf(volume)} with all data in it${then}`
    if (!(await confirm(given, what))) return 1
    const state = managed
      ? await destroyByScheduler(requireScheduler(inventory), volume, given.force)
      : await destroyByMaster(given, inventory.leader, volume)
    const when = given.force ? ', retry once the master has marked it unreachable' : ''
    const forget = managed
      ? ` If it is permanently lost${when}: mesos volume destroy '${id}' --force`
      : ''
    const sentence = {
      destroyed: 'is destroyed.',
      destroying: `is not destroyed yet: its agent has not confirmed. The data is deleted when the agent reconnects.${forget}`,
      forgotten:
        'is no longer tracked, but its agent has not confirmed: the data may still be on that machine.',
    }[state]
    show(
      given.json,
      { agent_id: agentId, hostname, role, volume: id, state },
      () => `${clean(`Volume ${labelOf(volume)} ${sentence}`)}\n`,
    )
    return state === 'destroying' ? 1 : 0
  },
}

async function destroyByScheduler(
  scheduler: Server,
  { id, holding }: Volume,
  force: boolean,
): Promise<Outcome> {
  const isGone = async (): Promise<boolean> => (await getVolume(scheduler, id)) === undefined
  if (holding || !force) {
    await deleteVolume(scheduler, id)
    if (holding && (await waitUntil(isGone, force ? FORCE_TIMEOUT_MS : undefined)))
      return 'destroyed'
    if (!force) return 'destroying'
  }
  await deleteVolume(scheduler, id, true)
  return (await isGone()) ? 'forgotten' : 'destroying'
}

async function destroyByMaster(masters: Masters, leader: Server, volume: Volume): Promise<Outcome> {
  const { id, agentId, role } = volume
  const reserved = await fetchReserved(leader, agentId, role)
  await callMaster(masters, {
    type: 'DESTROY_VOLUMES',
    destroy_volumes: {
      agent_id: { value: agentId },
      volumes: reserved.filter(({ disk }) => disk?.persistence?.id === id),
    },
  })
  const hasEnded = async (): Promise<boolean> => {
    const { operations } = await readFromMaster(leader, '/operations', OperationList)
    return !operations.some(
      each => each.agent_id === agentId && each.type === 'DESTROY' && each.volumes.includes(id),
    )
  }
  if (!(await waitUntil(hasEnded))) return 'destroying'
  // The master lists the volume again if the operation failed, and drops the operations of an
  // agent that it has lost.
  const { holdings } = await readFromMaster(leader, '/holdings', Holdings)
  const isKept = holdings.some(
    each => each.agent_id === agentId && each.role === role && each.volume === id,
  )
  if (!isKept && (await listAgents(leader, agentId)).length > 0) return 'destroyed'
  throw new UserError('conflict', `The agent has not destroyed volume ${labelOf(volume)}.`, {
    hint: 'Check that the agent is reachable, and check its log.',
  })
}
