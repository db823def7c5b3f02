// mesos state: prints the master's state of the cluster or of one agent.

import * as v from 'valibot'
import { defineFlags } from '../../base/flags.ts'
import { agentDetails } from '../client/agents.ts'
import { clientFlags } from '../client/client-flags.ts'
import { findLeader } from '../client/caller.ts'
import { readFromMaster } from '../client/request.ts'
import { resolveAgent } from '../client/resolve.ts'
import type { Command } from '../shell/main.ts'
import { objectText, oneLineFlag } from '../shell/output.ts'
import { write } from '../shell/write.ts'

const flags = defineFlags({ ...clientFlags, ...oneLineFlag })
const Anything = v.record(v.string(), v.unknown())

export const stateCommand: Command<typeof flags> = {
  name: 'mesos state',
  summary: 'Print the state of the cluster, or of one agent, as JSON.',
  flags,
  positionals: [{ name: 'AGENT', help: 'Agent ID or host name, or a unique part of either.' }],
  examples: ['mesos state | jq .activated_slaves', 'mesos state S2'],
  run: async (values, { positional: [query] }) => {
    const master = await findLeader(values)
    const found =
      query === undefined
        ? await readFromMaster(master, '/master/state', Anything)
        : await agentDetails(master, (await resolveAgent(master, query)).id)
    await write(process.stdout, objectText(values.json, found))
    return 0
  },
}
