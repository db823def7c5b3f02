// mesos-log relocate: records new addresses of the masters in a log that no process uses.

import { minutes } from '../../../base/duration.ts'
import { defineFlags, flag } from '../../../base/flags.ts'
import { FileStorage, relocate } from '../../../log/log.ts'
import { masterAddresses } from '../../../messages/master-address.ts'
import type { Command } from '../../shell/main.ts'
import { preservingOwner } from '../owner.ts'
import { withTimeout } from '../timeout.ts'

const flags = defineFlags({
  path: flag.path({
    help: 'Directory of the log, which must not be in use.',
    required: true,
    example: '/var/lib/mesos/replicated_log',
  }),
  masters: flag.string({
    help: 'New addresses of all masters, as in --masters of mesos-master. Their number must not change.',
    required: true,
    example: '10.0.1.1:5050,10.0.1.2:5050,10.0.1.3:5050',
    validate: text =>
      masterAddresses(text)
        ? undefined
        : 'expected a comma-separated list of distinct master addresses',
  }),
  self: flag.string({
    help: 'New address of the master that owns this directory.',
    required: true,
    example: '10.0.1.1:5050',
    validate: text => (masterAddresses(text)?.length === 1 ? undefined : 'expected one address'),
  }),
  timeout: flag.duration({
    help: 'Timeout, after which the command fails.',
    default: minutes(1),
    min: 1,
  }),
})

export const relocateCommand: Command<typeof flags> = {
  name: 'mesos-log relocate',
  summary:
    'Record new addresses of the masters in a stopped log. Run it once for each master. Without it a master rejects a moved log, since the log could be a copy or belong to another cluster.',
  flags,
  check: ({ masters, self }) =>
    masterAddresses(masters)?.includes(masterAddresses(self)?.[0] ?? '')
      ? []
      : [`Flag '--self': ${self} is not in --masters.`],
  examples: [
    'mesos-log relocate --path=/var/lib/mesos/replicated_log --masters=10.0.1.1:5050,10.0.1.2:5050,10.0.1.3:5050 --self=10.0.1.1:5050',
  ],
  run: ({ path, masters, self, timeout }) =>
    withTimeout(timeout, 'The log was not relocated', async () => {
      const [address] = masterAddresses(self)!
      const storage = new FileStorage({ directory: path })
      const home = await preservingOwner(path, () =>
        relocate(storage, address, masterAddresses(masters)!),
      )
      const from = home ? `, not to ${home.self}` : ''
      process.stdout.write(`${path} belongs to ${address} now${from}.\n`)
      return 0
    }),
}
