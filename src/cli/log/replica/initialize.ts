// mesos-log initialize: turns an empty replica into one that votes.

import { minutes } from '../../../base/duration.ts'
import { defineFlags, flag } from '../../../base/flags.ts'
import { FileStorage, initializeReplica } from '../../../log/log.ts'
import type { Command } from '../../shell/main.ts'
import { preservingOwner } from '../owner.ts'
import { withTimeout } from '../timeout.ts'

const flags = defineFlags({
  path: flag.path({
    help: 'The directory of the log. It is created if it is missing.',
    required: true,
    example: '/var/lib/mesos/replicated_log',
  }),
  timeout: flag.duration({
    help: 'Timeout, after which the command fails.',
    default: minutes(1),
    min: 1,
  }),
})

export const initializeCommand: Command<typeof flags> = {
  name: 'mesos-log initialize',
  summary:
    'Initialize an empty replica so that it votes, for a log without automatic initialization (mesos-log replica --no-initialize). Run it once for each replica of a new log. Fails if the log is not empty.',
  flags,
  examples: ['mesos-log initialize --path=/var/lib/mesos/replicated_log'],
  run: ({ path, timeout }) =>
    withTimeout(timeout, 'The log was not initialized', async () => {
      await preservingOwner(path, () => initializeReplica(new FileStorage({ directory: path })))
      process.stdout.write(`${path} is initialized: its replica is VOTING.\n`)
      return 0
    }),
}
