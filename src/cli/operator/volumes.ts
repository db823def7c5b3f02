// mesos volume list, create and destroy.

import { parseBytes } from '../../base/bytes.ts'
import { UserError } from '../../base/errors.ts'
import { problemWith } from '../../base/flag.ts'
import { defineFlags, flag } from '../../base/flags.ts'
import { type Holding, Holdings } from '../../messages/holding.ts'
import { leaderOf, type Server } from '../client/caller.ts'
import { chosen, type Naming } from '../client/choose.ts'
import { AGENT, clientFlags } from '../client/client-flags.ts'
import { readFromMaster } from '../client/http-answer.ts'
import { agentMeant } from '../client/meant.ts'
import { tellMaster } from '../client/operator-call.ts'
import { isSure, yesFlag } from '../shell/confirm.ts'
import type { Command } from '../shell/main.ts'
import { jsonFlag, show } from '../shell/output.ts'
import { clean, table } from '../shell/table.ts'
import { reservedAt, ROLE } from './reservations.ts'
import { newVolume } from './reserved.ts'

type VolumeRow = Holding & { readonly volume: string }

async function volumesAt(leader: Server): Promise<readonly VolumeRow[]> {
  const { holdings } = await readFromMaster(leader, '/holdings', Holdings)
  return holdings.filter((each): each is VolumeRow => each.volume !== undefined)
}

const listFlags = defineFlags({ ...clientFlags, ...jsonFlag })

export const listCommand: Command<typeof listFlags> = {
  name: 'mesos volume list',
  summary: 'Lists persistent volumes, with the agents that have them.',
  flags: listFlags,
  examples: ['mesos volume list'],
  run: async given => {
    const volumes = await volumesAt(await leaderOf(given))
    const rows = volumes.map(
      ({ volume, hostname, role, amounts = {}, in_use, frameworks = [] }) => [
        volume,
        hostname,
        role,
        String(amounts['disk'] ?? 0),
        in_use ? 'yes' : 'no',
        frameworks.map(({ name }) => name).join(', ') || 'nobody',
      ],
    )
    const head = ['VOLUME', 'AGENT', 'ROLE', 'SIZE MB', 'IN USE', 'FOR']
    show(given.json, volumes, () =>
      rows.length > 0 ? table([head, ...rows]) : 'There are no persistent volumes.\n',
    )
    return 0
  },
}

const createFlags = defineFlags({
  ...clientFlags,
  ...jsonFlag,
  path: flag.string({
    help: "Where the sandboxes of tasks that use it have it. By default the volume's id.",
    example: 'data',
  }),
})

const MB = 2 ** 20
const sizeProblem = problemWith(parseBytes)

export const createCommand: Command<typeof createFlags> = {
  name: 'mesos volume create',
  summary:
    "Makes a persistent volume of disk that is reserved for a role. 'mesos reserve' reserves it.",
  flags: createFlags,
  positionals: [
    AGENT,
    ROLE,
    { name: 'ID', required: true, help: "The volume's name, unique on the agent." },
    { name: 'SIZE', required: true, help: 'Such as 10GB.' },
  ],
  examples: ['mesos volume create host-7 eng db-1 10GB'],
  check: (_, [, , , size]) => {
    const problem = size === undefined ? undefined : sizeProblem(size)
    return problem === undefined ? [] : [problem]
  },
  run: async (given, { positional: [said = '', role = '', volume = '', size = ''] }) => {
    const leader = await leaderOf(given)
    const { id, hostname = id } = await agentMeant(leader, said)
    const sizeMb = parseBytes(size) / MB
    const { path = volume, principal } = given
    const reserved = await reservedAt(leader, id, role)
    const resource = newVolume(reserved, { id: volume, sizeMb, path, principal })
    if (!resource) {
      throw new UserError(
        'conflict',
        `${hostname} has no ${size} of disk reserved for '${role}'.`,
        {
          hint: `To reserve it: mesos reserve ${hostname} ${role} disk:${sizeMb}`,
        },
      )
    }
    await tellMaster(given, {
      type: 'CREATE_VOLUMES',
      create_volumes: { agent_id: { value: id }, volumes: [resource] },
    })
    show(
      given.json,
      { agent_id: id, hostname, role, volume, size_mb: sizeMb },
      () => `Volume '${volume}' of ${size} is created on ${clean(hostname)}.\n`,
    )
    return 0
  },
}

const VOLUMES: Naming<VolumeRow> = {
  kind: 'volume',
  idOf: ({ volume }) => volume,
  namesOf: ({ hostname, volume }) => [`${hostname}/${volume}`],
  isAlive: () => true,
  hint: 'Give more of its id, or HOST/ID.',
}

const destroyFlags = defineFlags({ ...clientFlags, ...yesFlag, ...jsonFlag })

export const destroyCommand: Command<typeof destroyFlags> = {
  name: 'mesos volume destroy',
  summary: 'Destroys a persistent volume with its data. Its disk stays reserved.',
  flags: destroyFlags,
  positionals: [
    { name: 'VOLUME', required: true, help: "Its id, as 'mesos volume list' has it, or HOST/ID." },
  ],
  examples: ['mesos volume destroy db-1'],
  run: async (given, { positional: [said = ''] }) => {
    const leader = await leaderOf(given)
    const volumes = await volumesAt(leader)
    // An exact id is preferred to a partial match. Two agents may have volumes with the same id.
    const same = volumes.filter(({ volume }) => volume === said)
    const byPlace = {
      ...VOLUMES,
      idOf: ({ hostname, volume }: VolumeRow) => `${hostname}/${volume}`,
    }
    const found = chosen(said, same.length > 0 ? same : volumes, byPlace)
    if (!found) {
      throw new UserError('not_found', `There is no volume '${said}'.`, {
        hint: "List them with 'mesos volume list'.",
      })
    }
    const { volume, hostname, agent_id, role } = found
    const what = `destroys volume '${volume}' on ${hostname} with all data in it`
    if (!(await isSure(given, what))) return 1
    const reserved = await reservedAt(leader, agent_id, role)
    await tellMaster(given, {
      type: 'DESTROY_VOLUMES',
      destroy_volumes: {
        agent_id: { value: agent_id },
        volumes: reserved.filter(({ disk }) => disk?.persistence?.id === volume),
      },
    })
    show(
      given.json,
      { agent_id, hostname, role, volume, state: 'destroyed' },
      () => `${clean(`Volume '${volume}' on ${hostname} is destroyed.`)}\n`,
    )
    return 0
  },
}
