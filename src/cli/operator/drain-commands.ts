// mesos drain, deactivate and reactivate, which take an agent out of service and put it back.

import { defineFlags, flag, type Flags } from '../../base/flags.ts'
import type { OperatorCall } from '../../messages/operator-api.ts'
import { findLeader, type Masters } from '../client/caller.ts'
import { AGENT, clientFlags } from '../client/client-flags.ts'
import type { Command } from '../shell/main.ts'
import { jsonFlag, show } from '../shell/output.ts'
import { resolveAgent } from '../client/resolve.ts'
import { callMaster } from '../client/operator-call.ts'
import { servicesFlags } from '../client/scheduler.ts'
import { displacedFrom } from './displaced.ts'
import { waitForDrain } from './drain-progress.ts'

const drainFlags = defineFlags({
  ...servicesFlags,
  ...jsonFlag,
  max_grace_period: flag.duration({
    help: 'Maximum time for each task to be replaced and to terminate. Default: the kill policy of the task.',
    min: 0,
    example: '10mins',
  }),
  mark_gone: flag.boolean({
    help: 'Mark the agent gone once it is drained. Its process exits, and its data is lost to the cluster.',
    default: false,
  }),
  wait: flag.boolean({
    help: 'Wait until the agent is drained or gone. With --no-wait, return once the master has accepted the request.',
    default: true,
  }),
  timeout: flag.duration({
    help: 'Maximum time to wait. After it the command exits with 1, and the drain continues. Default: no limit.',
    min: 0,
    example: '30mins',
  }),
})

const flags = defineFlags({ ...clientFlags, ...jsonFlag })

/** The common part of the three commands. */
function command<const F extends Flags>(
  name: string,
  { summary, flags: own, run }: Pick<Command<F>, 'summary' | 'flags' | 'run'>,
): Command<F> {
  return {
    name: `mesos ${name}`,
    summary,
    flags: own,
    positionals: [AGENT],
    examples: [`mesos ${name} 5f1cd2a6-1f2e-4c1e-9d57-64d1b5a0c7d5-S0`],
    run,
  }
}

export const drainCommand = command('drain', {
  summary:
    "Kill all tasks of an agent and stop offering its resources; services start their replacements first. 'mesos reactivate' puts a drained agent back into service.",
  flags: drainFlags,
  run: async (given, { positional }) => {
    const { max_grace_period: grace, mark_gone, wait } = given
    const { id } = await resolveAgent(await findLeader(given), positional[0]!)
    const max_grace_period = grace === undefined ? {} : { max_grace_period: nanoseconds(grace) }
    const agent_id = { value: id }
    const displaced = wait && (await displacedFrom(given, id))
    await callForAgent(given, {
      type: 'DRAIN_AGENT',
      drain_agent: { agent_id, ...max_grace_period, mark_gone },
    })
    if (displaced) await waitForDrain(given, id, given, displaced)
    else show(given.json, { agent_id: id, state: 'DRAINING' }, () => '')
    return 0
  },
})

const nanoseconds = (ms: number) => ({ nanoseconds: Math.round(ms * 1e6) })

export const deactivateCommand = command('deactivate', {
  summary: 'Stop offering the resources of an agent. Its tasks keep running.',
  flags,
  run: async (given, { positional: [query = ''] }) => {
    const { id: value } = await resolveAgent(await findLeader(given), query)
    await callForAgent(given, {
      type: 'DEACTIVATE_AGENT',
      deactivate_agent: { agent_id: { value } },
    })
    show(given.json, { agent_id: value, state: 'deactivated' }, () => '')
    return 0
  },
})

export const reactivateCommand = command('reactivate', {
  summary: 'Resume offering the resources of a drained or deactivated agent.',
  flags,
  run: async (given, { positional: [query = ''] }) => {
    const { id: value } = await resolveAgent(await findLeader(given), query)
    await callForAgent(given, {
      type: 'REACTIVATE_AGENT',
      reactivate_agent: { agent_id: { value } },
    })
    show(given.json, { agent_id: value, state: 'active' }, () => '')
    return 0
  },
})

const callForAgent = (masters: Masters, call: OperatorCall): Promise<void> =>
  callMaster(
    masters,
    call,
    () => "'mesos agent list' shows the ids of agents, and which are active.",
  )
