// Keeps the master informed of the agent's CNI networks, whose files may change while it runs.

import { seconds } from '../../base/duration.ts'
import type { AgentContext } from '../context.ts'
import { reregister } from './registration.ts'

const POLL_INTERVAL_MS = seconds(5)

/** Resolves when the networks have been read for the first time. */
export async function watchNetworks(
  a: AgentContext,
  list: () => Promise<readonly string[]>,
): Promise<void> {
  const { actor, state } = a
  // Unknown networks rule out no task. A launch then reports why the directory cannot be read.
  const read = () => actor.resume(list().catch(() => undefined))
  const poll = async (): Promise<void> => {
    const networks = await read()
    if (state.ending !== undefined) return
    // During a registration a change has to wait: the master may answer an earlier request.
    if (state.master.isRegistered && JSON.stringify(networks) !== JSON.stringify(state.networks)) {
      state.networks = networks
      reregister(a, 'the CNI networks have changed')
    }
    actor.delay(POLL_INTERVAL_MS, poll)
  }
  state.networks = await read()
  actor.delay(POLL_INTERVAL_MS, poll)
}
