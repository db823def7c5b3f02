// mesos job logs: prints the output of a job's last run.

import { UserError } from '../../base/errors.ts'
import { defineFlags } from '../../base/flags.ts'
import { chronosOf, jobsFlags } from '../client/scheduler.ts'
import type { Command } from '../shell/main.ts'
import { logsCommand as taskLogs } from '../task/logs.ts'
import { JOB, jobMeant } from './api.ts'
import { historyOf } from './jobs.ts'

// The job determines the task, so `--task` and `--framework` are left out.
const { task: _, framework: __, ...shared } = taskLogs.flags
const flags = defineFlags({ ...shared, chronos: jobsFlags.chronos })

export const logsCommand: Command<typeof flags> = {
  name: 'mesos job logs',
  summary: "Prints what the last run of a job said, or says. 'mesos job history' has earlier ones.",
  flags,
  ...(taskLogs.short && { short: taskLogs.short }),
  positionals: [JOB],
  examples: ['mesos job logs nightly-report', 'mesos job logs -f nightly-report'],
  run: async (given, parsed) => {
    const [said = ''] = parsed.positional
    const server = await chronosOf(given)
    const { name } = await jobMeant(server, said)
    // A run that waits for an offer has no task yet.
    const last = (await historyOf(server, name)).find(({ host }) => host !== undefined)
    if (!last) throw new UserError('not_found', `${name} has not run yet.`)
    const all = { ...given, task: undefined, framework: undefined }
    return taskLogs.run(all, { ...parsed, positional: [last.taskId] })
  },
}
