// mesos volume create. The other volume commands are in ../volumes.

import { parseBytes } from '../../base/bytes.ts'
import { UserError } from '../../base/errors.ts'
import { problemWith } from '../../base/flag.ts'
import { defineFlags, flag } from '../../base/flags.ts'
import { findLeader } from '../client/caller.ts'
import { AGENT, clientFlags } from '../client/client-flags.ts'
import { resolveAgent } from '../client/resolve.ts'
import { callMaster } from '../client/operator-call.ts'
import { fetchReserved } from '../client/reservations.ts'
import type { Command } from '../shell/main.ts'
import { jsonFlag, show } from '../shell/output.ts'
import { clean } from '../shell/table.ts'
import { ROLE } from './reservations.ts'
import { newVolume } from './reserved.ts'

const createFlags = defineFlags({
  ...clientFlags,
  ...jsonFlag,
  path: flag.string({
    help: "Path of the volume in the sandbox of a task. Default: the volume's ID.",
    example: 'data',
  }),
})

const MB = 2 ** 20
const sizeProblem = problemWith(parseBytes)

export const createCommand: Command<typeof createFlags> = {
  name: 'mesos volume create',
  summary: "Create a persistent volume on disk that is reserved for a role (see 'mesos reserve').",
  flags: createFlags,
  positionals: [
    AGENT,
    ROLE,
    { name: 'ID', required: true, help: "The volume's name, unique on the agent." },
    { name: 'SIZE', required: true, help: 'Size, such as 10GB.' },
  ],
  examples: ['mesos volume create host-7 eng db-1 10GB'],
  check: (_, [, , , size]) => {
    const problem = size === undefined ? undefined : sizeProblem(size)
    return problem === undefined ? [] : [problem]
  },
  run: async (given, { positional: [query = '', role = '', volume = '', size = ''] }) => {
    const leader = await findLeader(given)
    const { id, hostname = id } = await resolveAgent(leader, query)
    const sizeMb = parseBytes(size) / MB
    const { path = volume, principal } = given
    const reserved = await fetchReserved(leader, id, role)
    const resource = newVolume(reserved, { id: volume, sizeMb, path, principal })
    if (!resource) {
      throw new UserError(
        'conflict',
        `${hostname} has less than ${size} of unused disk reserved for '${role}'.`,
        {
          hint: `To reserve it: mesos reserve ${hostname} ${role} disk:${sizeMb}`,
        },
      )
    }
    await callMaster(given, {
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
