// mesos agent list, inspect and gone.

import * as v from 'valibot'
import { defineFlags, flag } from '../../base/flags.ts'
import { ListedAgent } from '../../messages/list.ts'
import { message } from '../../messages/schema.ts'
import { listAgents, agentDetails } from '../client/agents.ts'
import { findLeader, type Server } from '../client/caller.ts'
import { AGENT, clientFlags } from '../client/client-flags.ts'
import { parseJson } from '../client/http.ts'
import { sendRequest } from '../client/request.ts'
import { fetchList } from '../client/lists.ts'
import { resolveAgent } from '../client/resolve.ts'
import { callMaster } from '../client/operator-call.ts'
import { servicesFlags } from '../client/scheduler.ts'
import { confirm, yesFlag } from '../shell/confirm.ts'
import type { Command } from '../shell/main.ts'
import { jsonFlag, objectText, oneLineFlag, show } from '../shell/output.ts'
import { clean, table } from '../shell/table.ts'
import { inventoryOf, labelOf, serviceOf, type Volume } from '../volumes/inventory.ts'

const listFlags = defineFlags({
  ...clientFlags,
  ...jsonFlag,
  all: flag.boolean({
    help: 'Include disconnected and gone agents, and show state, tasks and free resources.',
    default: false,
  }),
})

const HEAD = ['Agent ID', 'Hostname', 'Active']
const NONE = 'The cluster does not have any agents.\n'

export const listCommand: Command<typeof listFlags> = {
  name: 'mesos agent list',
  summary: 'List agents. Drained and deactivated agents are shown as not active.',
  flags: listFlags,
  short: { a: 'all' },
  examples: ['mesos agent list', 'mesos agent list --all'],
  run: async given => {
    const leader = await findLeader(given)
    const all = given.all ? await fetchList(leader, 'agents', '', ListedAgent) : undefined
    if (all) {
      show(given.json, all, () => (all.length > 0 ? longTable(all) : NONE))
      return 0
    }
    const [agents, inactive] = await Promise.all([
      listAgents(leader),
      given.json ? '' : inactiveNotice(leader),
    ])
    const rows = agents.map(({ id, hostname, active }) => [id, hostname, active ? 'True' : 'False'])
    show(given.json, agents, () => (rows.length > 0 ? table([HEAD, ...rows]) : NONE))
    // Not on standard output: scripts read the three columns there.
    if (inactive !== '') process.stderr.write(inactive)
    return 0
  },
}

const Counts = message({ agents: v.record(v.string(), v.number()) })
/** States that need no notice. */
const EXPECTED = ['active', 'gone']

/** A line that counts the agents that are not active, by state. The short list omits disconnected agents, such as unreachable ones. */
async function inactiveNotice(leader: Server): Promise<string> {
  const answer = await sendRequest(leader, '/list/overview').catch(() => undefined)
  const counts = v.safeParse(Counts, parseJson(answer?.text ?? ''))
  if (!counts.success) return ''
  const inactive = Object.entries(counts.output.agents).filter(
    ([state]) => !EXPECTED.includes(state),
  )
  if (inactive.length === 0) return ''
  const query = inactive.map(([state, count]) => `${count} ${state}`).join(', ')
  return `Not active: ${query}. 'mesos agent list --all' lists them.\n`
}

function longTable(agents: readonly ListedAgent[]): string {
  const rows = agents.map(({ id, hostname, state, tasks, resources, used_resources: used }) => {
    const amount = (name: 'cpus' | 'mem' | 'disk'): string =>
      `${round(resources[name] - used[name])}/${round(resources[name])}`
    const isActive = state === 'active' ? 'True' : 'False'
    return [id, hostname, isActive, state, String(tasks), ...COLUMNS.map(amount)]
  })
  return table([[...HEAD, 'State', 'Tasks', 'Free CPUs', 'Free MB', 'Free disk MB'], ...rows])
}

const COLUMNS = ['cpus', 'mem', 'disk'] as const
const round = (amount: number): string => String(Math.round(amount * 100) / 100)

const inspectFlags = defineFlags({ ...clientFlags, ...oneLineFlag })

export const inspectCommand: Command<typeof inspectFlags> = {
  name: 'mesos agent inspect',
  summary: 'Print the details of an agent as JSON.',
  flags: inspectFlags,
  positionals: [AGENT],
  examples: ['mesos agent inspect host-7'],
  run: async (given, { positional: [query = ''] }) => {
    const leader = await findLeader(given)
    const { id } = await resolveAgent(leader, query)
    process.stdout.write(objectText(given.json, await agentDetails(leader, id)))
    return 0
  },
}

const goneFlags = defineFlags({ ...servicesFlags, ...yesFlag, ...jsonFlag })

export const goneCommand: Command<typeof goneFlags> = {
  name: 'mesos agent gone',
  summary:
    'Mark an agent as permanently gone, so that its tasks can be restarted elsewhere. If it reconnects, it is shut down.',
  flags: goneFlags,
  positionals: [AGENT],
  examples: ['mesos agent gone host-7'],
  run: async (given, { positional: [query = ''] }) => {
    const leader = await findLeader(given)
    const { id, hostname } = await resolveAgent(leader, query)
    const notice = await inventoryOf(given).then(
      ({ volumes }) => volumesNotice(volumes.filter(({ agentId }) => agentId === id)),
      // An old master does not list volumes.
      () => "The agent's volumes are unknown.\n",
    )
    process.stderr.write(notice)
    const name = hostname === undefined ? id : `'${hostname}' (${id})`
    const action = `marks agent ${name} of the master ${leader.address} gone permanently: its tasks are terminated, and its reservations and volumes are no longer offered. No data is deleted`
    if (!(await confirm(given, action))) return 1
    const agent_id = { value: id }
    await callMaster(given, { type: 'MARK_AGENT_GONE', mark_agent_gone: { agent_id } })
    const done = { agent_id: id, hostname, state: 'gone' }
    show(given.json, done, () => `Agent ${clean(name)} is gone.\n`)
    return 0
  },
}

function volumesNotice(volumes: readonly Volume[]): string {
  if (volumes.length === 0) return ''
  const lines = volumes.map(volume => {
    const service = serviceOf(volume)
    return `  ${labelOf(volume)}${service ? `, of service ${service}` : ''}`
  })
  return [
    'The agent has these persistent volumes:',
    ...lines,
    'Their data is not deleted. A service that uses one waits until one of these happens:',
    '  - an agent starts in the same work directory, and offers the volume again',
    "  - a backup is restored: 'mesos volume restore VOLUME FILE --agent=HOST'",
    "  - the volume is destroyed, and the service starts with an empty one: 'mesos volume destroy VOLUME --force'",
  ]
    .map(line => `${clean(line)}\n`)
    .join('')
}
