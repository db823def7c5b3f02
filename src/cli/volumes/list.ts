// mesos volume list.

import { messageOf } from '../../base/errors.ts'
import { defineFlags } from '../../base/flags.ts'
import type { Holding } from '../../messages/holding.ts'
import { listAgents } from '../client/agents.ts'
import type { Caller } from '../client/authorization.ts'
import { servicesFlags } from '../client/scheduler.ts'
import { agentCredentials } from '../client/settings.ts'
import { bytesText } from '../shell/units.ts'
import type { Command } from '../shell/main.ts'
import { jsonFlag, show } from '../shell/output.ts'
import { clean, table } from '../shell/table.ts'
import { serverOf, usageAt } from './agent.ts'
import { fullName, type Inventory, inventoryOf, serviceOf, type Volume } from './inventory.ts'

const HEAD = [
  'VOLUME',
  'AGENT',
  'ROLE',
  'SIZE MB',
  'IN USE',
  'FOR',
  'NAME',
  'USED',
  'USED BY',
  'STATE',
]
const MAX_CONCURRENT_REQUESTS = 64

const flags = defineFlags({ ...servicesFlags, ...jsonFlag })

export const listCommand: Command<typeof flags> = {
  name: 'mesos volume list',
  summary: 'List all persistent volumes with their agents, usage and services.',
  flags,
  examples: ['mesos volume list'],
  run: async given => {
    const inventory = await inventoryOf(given)
    const { volumes } = inventory
    const used = volumes.length > 0 ? await usedBytes(inventory, given) : new Map<Volume, number>()
    show(
      given.json,
      volumes.map(volume => jsonOf(volume, used.get(volume))),
      () =>
        volumes.length > 0
          ? table([HEAD, ...volumes.map(volume => rowOf(volume, used.get(volume)))])
          : 'There are no persistent volumes.\n',
    )
    return 0
  },
}

async function usedBytes(
  { leader, volumes }: Inventory,
  caller: Caller,
): Promise<Map<Volume, number>> {
  // Without a cluster secret any process can register as an agent, so the credentials for the
  // master are not sent to all of them.
  const isTrusted = (caller.cluster_secret ?? agentCredentials(caller.principal)) !== undefined
  const used = new Map<Volume, number>()
  const agents = (await listAgents(leader)).values()
  const work = async (): Promise<void> => {
    for (const agent of agents) {
      const own = volumes.filter(({ holding }) => holding?.agent_id === agent.id)
      const server = serverOf(agent, isTrusted ? caller : {})
      if (own.length === 0 || !server) continue
      try {
        const bytesOf = await usageAt(server)
        for (const volume of own) {
          const bytes = bytesOf(volume)
          if (bytes !== undefined) used.set(volume, bytes)
        }
      } catch (error) {
        const note = `The usage of volumes on ${agent.hostname} is unknown. ${messageOf(error)}`
        process.stderr.write(`${clean(note)}\n`)
      }
    }
  }
  await Promise.all(Array.from({ length: MAX_CONCURRENT_REQUESTS }, work))
  return used
}

function stateOf({ holding, managed }: Volume): string {
  if (managed?.state === 'creating' || managed?.state === 'destroying') return managed.state
  if (!holding) return 'unreachable'
  return holding.in_use ? 'in-use' : 'available'
}

function rowOf(volume: Volume, usedBytes: number | undefined): string[] {
  const { id, hostname, role, sizeMb, holding, managed } = volume
  const isUsed = holding?.in_use === true
  return [
    id,
    hostname,
    role,
    String(sizeMb),
    isUsed ? 'yes' : 'no',
    holding ? holding.frameworks?.map(({ name }) => name).join(', ') || 'nobody' : '-',
    managed ? fullName(managed) : '-',
    usedBytes === undefined ? '-' : bytesText(usedBytes),
    serviceOf(volume) ?? (isUsed ? 'a task' : 'unused'),
    stateOf(volume),
  ]
}

function jsonOf(volume: Volume, usedBytes: number | undefined): object {
  const { id, agentId, hostname, role, sizeMb, managed } = volume
  const holding: Holding = volume.holding ?? {
    agent_id: agentId,
    hostname,
    role,
    static: false,
    amounts: { disk: sizeMb },
    volume: id,
    frameworks: [],
    in_use: false,
  }
  const ofService = managed && {
    name: managed.name,
    replica: managed.replica,
    service: serviceOf(volume) ?? null,
    state: stateOf(volume),
  }
  return { ...holding, ...ofService, used_bytes: usedBytes }
}
