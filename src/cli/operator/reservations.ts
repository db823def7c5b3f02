// mesos reserve and unreserve.

import { UserError } from '../../base/errors.ts'
import { defineFlags } from '../../base/flags.ts'
import { problemWith } from '../../base/flag.ts'
import type { Resource } from '../../messages/resource.ts'
import { stateResources } from '../../resources/format.ts'
import { parseResourceList } from '../../resources/parse.ts'
import { Resources } from '../../resources/resources.ts'
import { validateRole } from '../../resources/roles.ts'
import { leaderOf } from '../client/caller.ts'
import { AGENT, clientFlags } from '../client/client-flags.ts'
import { agentMeant } from '../client/meant.ts'
import { tellMaster } from '../client/operator-call.ts'
import { reservedAt, unreserved } from '../client/reserved-at.ts'
import { amountsText } from '../shell/amounts.ts'
import type { Command } from '../shell/main.ts'
import { jsonFlag, show } from '../shell/output.ts'
import { clean } from '../shell/table.ts'
import { toUnreserve } from './reserved.ts'

export const ROLE = { name: 'ROLE', required: true, help: 'Role, such as eng or eng/dev.' }

const flags = defineFlags({ ...clientFlags, ...jsonFlag })
const problem = problemWith(parseResourceList)

const wrongWords = (role = '', amounts?: string): readonly string[] => {
  const why =
    role === '*'
      ? "'*' is not a valid role here: it denotes unreserved resources."
      : validateRole(role)
  const wrong = amounts === undefined ? undefined : problem(amounts)
  return [why, wrong].filter(each => each !== undefined)
}

export const reserveCommand: Command<typeof flags> = {
  name: 'mesos reserve',
  summary:
    'Reserve free resources of an agent for a role. They are then offered only to frameworks in that role.',
  flags,
  positionals: [
    AGENT,
    ROLE,
    {
      name: 'RESOURCES',
      required: true,
      help: "Resources, such as 'cpus:4;mem:8192;disk:10240'; mem and disk are in MB.",
    },
  ],
  examples: ["mesos reserve host-7 eng 'cpus:4;mem:8192'"],
  check: (_, [, role, amounts]) => wrongWords(role, amounts),
  run: async (given, { positional: [said = '', role = '', amounts = ''] }) => {
    const { id, hostname = id } = await agentMeant(await leaderOf(given), said)
    const { principal } = given
    const reservation = {
      type: 'DYNAMIC',
      role,
      ...(principal !== undefined && { principal }),
    } as const
    const resources = parseResourceList(amounts).map(resource => ({
      ...unreserved(resource),
      reservations: [reservation],
    }))
    await tellMaster(given, {
      type: 'RESERVE_RESOURCES',
      reserve_resources: { agent_id: { value: id }, resources },
    })
    show(
      given.json,
      { agent_id: id, hostname, role, reserved: amounts },
      () => `Reserved for role '${role}' on ${clean(hostname)}: ${amounts}\n`,
    )
    return 0
  },
}

export const unreserveCommand: Command<typeof flags> = {
  name: 'mesos unreserve',
  summary:
    "Release the reservations of a role on an agent, except for its volumes. 'mesos give-back' releases them on all agents.",
  flags,
  positionals: [
    AGENT,
    ROLE,
    { name: 'RESOURCES', help: "Resources to release, such as 'cpus:2'. Default: all." },
  ],
  examples: ['mesos unreserve host-7 eng', "mesos unreserve host-7 eng 'cpus:2'"],
  check: (_, [, role, amounts]) => wrongWords(role, amounts),
  run: async (given, { positional: [said = '', role = '', amounts] }) => {
    const leader = await leaderOf(given)
    const { id, hostname = id } = await agentMeant(leader, said)
    const wanted = amounts === undefined ? undefined : parseResourceList(amounts)
    const resources = toUnreserve(await reservedAt(leader, id, role), wanted)
    if (resources.length === 0) {
      throw new UserError(
        'not_found',
        `Nothing can be unreserved for role '${role}' on ${hostname}.`,
        {
          hint: "'mesos holdings' lists reservations. Static reservations are set by the agent's --resources.",
        },
      )
    }
    await tellMaster(given, {
      type: 'UNRESERVE_RESOURCES',
      unreserve_resources: { agent_id: { value: id }, resources: [...resources] },
    })
    const ended = amounts ?? textOf(resources)
    show(
      given.json,
      { agent_id: id, hostname, role, unreserved: ended },
      () => `No longer reserved for role '${role}' on ${clean(hostname)}: ${ended}\n`,
    )
    return 0
  },
}

function textOf(resources: readonly Resource[]): string {
  const amounts = Object.entries(stateResources(Resources.of(resources)))
  return amountsText(Object.fromEntries(amounts.filter(([, amount]) => amount !== 0)))
}
