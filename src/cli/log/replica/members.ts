// mesos-log members: lists the masters that keep the log of a running cluster, and adds or removes one at a time.

import { type Address, pid } from '../../../actors/pid.ts'
import { AskError, type Ref } from '../../../actors/protocol.ts'
import { systemRuntime } from '../../../actors/system-runtime.ts'
import { trustFlags } from '../../../actors/trust/trust-flags.ts'
import { seconds } from '../../../base/duration.ts'
import { silentLogger } from '../../../base/log.ts'
import { UserError } from '../../../base/errors.ts'
import { defineFlags, flag } from '../../../base/flags.ts'
import { LOG_MEMBERSHIP_ID, LogMembershipService } from '../../../messages/log-membership.ts'
import { masterAddresses } from '../../../messages/master-address.ts'
import { leaderAddress } from '../../client/leader.ts'
import { masterFlag } from '../../client/master-flag.ts'
import type { Command } from '../../shell/main.ts'

const address = (help: string) =>
  flag.string({
    help,
    example: '10.0.0.4:5050',
    validate: text =>
      masterAddresses(text)?.length === 1 ? undefined : 'expected the host:port of one master',
  })

const flags = defineFlags({
  master: masterFlag,
  add: address(
    'Master to add. It must be running, with an empty work_dir and with itself in --masters. It catches up before it is added.',
  ),
  remove: address('Master to remove. It may be down, but must not be the leader.'),
  json: flag.boolean({ help: 'Print JSON.', default: false }),
  ...trustFlags,
})

const PAUSE_MS = 500
const TIMEOUT_MS = seconds(10)
const CHANGE_TIMEOUT_MS = seconds(40)

export const membersCommand: Command<typeof flags> = {
  name: 'mesos-log members',
  summary:
    'List the masters that replicate the registry, after applying --add or --remove. A quorum is a majority of them. To replace a master, add the new one and then remove the old one.',
  flags,
  examples: [
    'mesos-log members --master=10.0.0.1:5050,10.0.0.2:5050,10.0.0.3:5050',
    'mesos-log members --add=10.0.0.4:5050',
    'mesos-log members --remove=10.0.0.1:5050',
  ],
  check: ({ add, remove }) =>
    add !== undefined && remove !== undefined
      ? ["Flags '--add' and '--remove': one change at a time; first add, then remove."]
      : [],
  run: async ({ master, add, remove, json, cluster_secret: secret }) => {
    const change = add === undefined ? remove && { remove } : { add }
    const trust = secret === undefined ? {} : { trust: { secret } }
    const runtime = await systemRuntime({ log: silentLogger, ...trust })
    try {
      const serviceAt = (at: Address) =>
        runtime.ref(LogMembershipService, pid(LOG_MEMBERSHIP_ID, at))
      const leader = async () => serviceAt(await leaderAddress(master))
      if (change) {
        await changeMembers(leader, change)
        process.stderr.write(
          'From now on, start all masters with this list in --masters: a master that has lost its disk has no other way to find the others.\n',
        )
      }
      const at = await leaderAddress(master)
      const response = await serviceAt(at).ask('members', {}, { timeoutMs: TIMEOUT_MS })
      // A master without --masters has no list. It keeps the registry alone.
      const isAlone = response.members.length === 0 && response.quorum === 1
      const found = isAlone ? { ...response, members: [at] } : response
      if (json) process.stdout.write(`${JSON.stringify(found)}\n`)
      else for (const member of found.members) process.stdout.write(`${member}\n`)
      if (!json) process.stderr.write(`quorum: ${found.quorum} of ${found.members.length}\n`)
      return 0
    } catch (error) {
      if (!(error instanceof AskError)) throw error
      throw new UserError('unreachable', `The leading master of ${master}: ${error.message}`)
    } finally {
      await runtime.shutdown()
    }
  },
}

async function changeMembers(
  leader: () => Promise<Ref<typeof LogMembershipService.entries>>,
  change: { add: string } | { remove: string },
): Promise<void> {
  for (let lastMessage = ''; ; await new Promise(resolve => setTimeout(resolve, PAUSE_MS))) {
    const result = await (await leader()).ask('change', change, { timeoutMs: CHANGE_TIMEOUT_MS })
    switch (result.type) {
      case 'changed':
        return
      case 'refused':
        throw new UserError('conflict', result.why)
      case 'unknown':
        throw new UserError(
          'conflict',
          'The master lost its leadership during the request: the change may or may not have been made.',
          { hint: "Check with 'mesos-log members', and retry if needed." },
        )
      case 'catching up': {
        const now = `catching up: ${result.learnedBelow} of ${result.of} positions`
        if (now !== lastMessage) process.stderr.write(`${now}\n`)
        lastMessage = now
      }
    }
  }
}
