// mesos-log restore: rebuilds a master's log from a single copy, when too many masters have lost their logs.

import { existsSync, renameSync } from 'node:fs'
import { join } from 'node:path'
import { minutes } from '../../../base/duration.ts'
import { defineFlags, flag } from '../../../base/flags.ts'
import { lockDirectory } from '../../../log/disk/lock-file.ts'
import { masterAddresses } from '../../../messages/master-address.ts'
import { checkDirectory } from '../../servers/work-dir.ts'
import type { Command } from '../../shell/main.ts'
import { preservingOwner } from '../owner.ts'
import { withTimeout } from '../timeout.ts'
import { logIn } from '../location.ts'
import { copyDirectory, type CopyResult } from './copying.ts'

const flags = defineFlags({
  from: flag.path({
    help: "A backup, or a master's work_dir or a copy of one. It is not modified, unless it is --work_dir itself.",
    required: true,
    example: '/backup/mesos-2026-01-31',
  }),
  work_dir: flag.path({
    help: 'work_dir of the master to restore, which must be stopped. An existing log is renamed, not deleted.',
    required: true,
    example: '/var/lib/mesos',
  }),
  self: flag.string({
    help: 'Address under which the other masters will reach that master.',
    required: true,
    example: '10.0.0.1:5050',
    validate: text => (masterAddresses(text)?.length === 1 ? undefined : 'expected one address'),
  }),
  timeout: flag.duration({
    help: 'Timeout, after which the command fails.',
    default: minutes(10),
    min: 1,
  }),
})

export const restoreCommand: Command<typeof flags> = {
  name: 'mesos-log restore',
  summary:
    'Restore the registry from one copy after a quorum of masters has lost its disks. The master of --work_dir then leads alone, and the others are added to it with empty work_dirs. Use it only for that case: while a majority of the masters has its disks, a lost one recovers by itself.',
  flags,
  examples: [
    'mesos-log restore --from=/backup/mesos-2026-01-31 --work_dir=/var/lib/mesos --self=10.0.0.1:5050',
    'mesos-log restore --from=/var/lib/mesos --work_dir=/var/lib/mesos --self=10.0.0.1:5050',
  ],
  run: ({ from, work_dir, self, timeout }) =>
    withTimeout(timeout, 'The log was not restored', async () => {
      checkDirectory('work_dir', work_dir)
      const [address] = masterAddresses(self)!
      const directory = join(work_dir, 'replicated_log')
      // Fails if a master runs there.
      const lock = existsSync(directory) ? await lockDirectory(directory) : undefined
      const nowMs = Date.now()
      const restored = `${directory}.restored`
      const former = `${directory}.before-${new Date(nowMs).toISOString().replace(/\W/g, '-')}`
      try {
        const only = { self: address, nowMs }
        const result = await preservingOwner(restored, () =>
          copyDirectory(logIn(from), restored, { whole: false, only }),
        )
        if (lock) renameSync(directory, former)
        renameSync(restored, directory)
        process.stdout.write(report(result, { directory, former: lock && former, address }))
        return 0
      } finally {
        lock?.release()
      }
    }),
}

function report(
  { contents, hole }: CopyResult,
  {
    directory,
    former,
    address,
  }: {
    readonly directory: string
    readonly former: string | undefined
    readonly address: string
  },
): string {
  return [
    `${directory} is restored. It has ${contents}.`,
    ...(hole === undefined
      ? []
      : [`The copy lacks position ${hole}, so later entries are omitted.`]),
    ...(former === undefined ? [] : [`The previous log is kept as ${former}.`]),
    '',
    'Later writes of the masters are lost. Agents that were admitted since register again. Agents that were',
    'marked as gone since may come back, and maintenance has to be scheduled again.',
    '',
    `Start the master ${address}: it leads alone. Then, for each other master:`,
    '  1. Start it with an EMPTY work_dir, and with all masters in --masters. Never start one with the log that it had,',
    '     not even if its disk is found again: two of them would continue with the old registry, beside this one.',
    `  2. mesos-log members --master=${address} --add=HOST:PORT`,
    '',
  ].join('\n')
}
