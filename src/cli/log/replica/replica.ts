// mesos-log replica: the process of one replica, which votes and learns, but never writes by itself.

import { defineFlags } from '../../../base/flags.ts'
import type { Command } from '../../shell/main.ts'
import { serve } from '../../servers/server.ts'
import { checkMembers, memberFlags, openMember } from './member-flags.ts'

const flags = defineFlags(memberFlags(5050))

export const replicaCommand: Command<typeof flags> = {
  name: 'mesos-log replica',
  summary:
    'Run a replica of a log until it is stopped. It votes and learns chosen values, but does not write.',
  flags,
  examples: [
    'mesos-log replica --path=/var/lib/log --ip=10.0.0.1 --replicas=10.0.0.1:5050,10.0.0.2:5050,10.0.0.3:5050',
    'mesos-log replica --path=/var/lib/log --ip=10.0.0.1 --servers=10.0.0.9:2181 --znode=/log --quorum=2',
  ],
  check: checkMembers,
  run: (values, { warnings }) =>
    serve('mesos-log', values, warnings, async ({ runtime, end, log: logger }) => {
      const log = await openMember(values, runtime)
      runtime.spawn(log, 'log(1)')
      let ending = false
      // After a disk failure the replica no longer votes, so its process is useless.
      void log.closed.then(() => {
        if (ending) return
        logger.error('the log has stopped; exiting')
        end('failure')
      })
      return () => {
        ending = true
        return Promise.resolve()
      }
    }),
}
