// mesos reserve and unreserve.

import { UserError } from '../../base/errors.ts'
import { defineFlags } from '../../base/flags.ts'
import { problemWith } from '../../base/flag.ts'
import type { Resource } from '../../messages/resource.ts'
import { stateResources } from '../../resources/format.ts'
import { parseResourceList } from '../../resources/parse.ts'
import { Resources } from '../../resources/resources.ts'
import { validateRole } from '../../resources/roles.ts'
import { findLeader } from '../client/caller.ts'
import { AGENT, clientFlags } from '../client/client-flags.ts'
import { resolveAgent } from '../client/resolve.ts'
import { callMaster } from '../client/operator-call.ts'
import { fetchReserved, unreserved } from '../client/reservations.ts'
import { amountsText } from '../shell/amounts.ts'
import type { Command } from '../shell/main.ts'
import { jsonFlag, show } from '../shell/output.ts'
import { clean } from '../shell/table.ts'
import { toUnreserve } from './reserved.ts'

export const ROLE = { name: 'ROLE', required: true, help: 'Role, such as eng or eng/dev.' }

const flags = defineFlags({ ...clientFlags, ...jsonFlag })
const problem = problemWith(parseResourceList)

const argumentErrors = (role = '', amounts?: string): readonly string[] => {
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
  check: (_, [, role, amounts]) => argumentErrors(role, amounts),
  run: async (given, { positional: [query = '', role = '', amounts = ''] }) => {
    const { id, hostname = id } = await resolveAgent(await findLeader(given), query)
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
    await callMaster(given, {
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
  check: (_, [, role, amounts]) => argumentErrors(role, amounts),
  run: async (given, { positional: [query = '', role = '', amounts] }) => {
    const leader = await findLeader(given)
    const { id, hostname = id } = await resolveAgent(leader, query)
    const requested = amounts === undefined ? undefined : parseResourceList(amounts)
    const resources = toUnreserve(await fetchReserved(leader, id, role), requested)
    if (resources.length === 0) {
      throw new UserError(
        'not_found',
        `Nothing can be unreserved for role '${role}' on ${hostname}.`,
        {
          hint: "'mesos holdings' lists reservations. Static reservations are set by the agent's --resources.",
        },
      )
    }
    await callMaster(given, {
      type: 'UNRESERVE_RESOURCES',
      unreserve_resources: { agent_id: { value: id }, resources: [...resources] },
    })
    const released = amounts ?? textOf(resources)
    show(
      given.json,
      { agent_id: id, hostname, role, unreserved: released },
      () => `No longer reserved for role '${role}' on ${clean(hostname)}: ${released}\n`,
    )
    return 0
  },
}

function textOf(resources: readonly Resource[]): string {
  const amounts = Object.entries(stateResources(Resources.of(resources)))
  return amountsText(Object.fromEntries(amounts.filter(([, amount]) => amount !== 0)))
}
