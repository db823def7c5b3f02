// mesos task inspect: prints the details of a task.

import * as v from 'valibot'
import { defineFlags } from '../../base/flags.ts'
import { clientFlags } from '../client/client-flags.ts'
import { findLeader, type Server } from '../client/caller.ts'
import { sendRequest, EXPECTED_MASTER, parseResponse } from '../client/request.ts'
import { hasEnded } from '../client/resolve.ts'
import { type TaskDetails, resolveTaskDetails } from '../client/task-details.ts'
import { TASK } from './flags.ts'
import { fetchUsage } from './usage/running-tasks.ts'
import type { Command } from '../shell/main.ts'
import { objectText, oneLineFlag } from '../shell/output.ts'

const flags = defineFlags({ ...clientFlags, ...oneLineFlag })

export const inspectCommand: Command<typeof flags> = {
  name: 'mesos task inspect',
  summary:
    'Print a task as JSON: its statuses, resources, limits, command (without secrets) and usage.',
  flags,
  positionals: [{ ...TASK, required: true }],
  examples: ['mesos task inspect web.1', 'mesos task inspect web.1 | jq .command.environment'],
  run: async (values, { positional: [query = ''] }) => {
    const master = await findLeader(values)
    const task = await resolveTaskDetails(master, { task: query })
    const [details, usage] = await Promise.all([detailsOf(master, task), usageOf(master, task)])
    const merged = { ...task, ...details, ...(usage && { usage }) }
    process.stdout.write(objectText(values.json, merged))
    return 0
  },
}

const Details = v.looseObject({ task: v.unknown() })

/** The response of `GET /task` without its `task` field. Empty if the master's version has no such endpoint. */
async function detailsOf(master: Server, { framework_id, id }: TaskDetails): Promise<object> {
  const query = new URLSearchParams({ framework: framework_id, task: id })
  const answer = await sendRequest(master, `/task?${query.toString()}`)
  if (answer.status === 404) return {}
  const { task: _, ...details } = parseResponse(master, answer, Details, EXPECTED_MASTER)
  return details
}

async function usageOf(master: Server, task: TaskDetails): Promise<object | undefined> {
  if (hasEnded(task)) return undefined
  const usage = await fetchUsage(master, { framework: task.framework_id, task: task.id })
  const [used] = usage?.tasks ?? []
  if (!used) return usage?.silent[0] && { unknown: usage.silent[0].why }
  const { framework_id: _, id: __, slave_id: ___, ...amounts } = used
  return amounts
}
