// Checks periodically whether the host's CPUs, memory or disk have changed, and reregisters if so.

import { minutes } from '../../base/duration.ts'
import { messageOf } from '../../base/errors.ts'
import type { Resource } from '../../messages/resource.ts'
import { Resources } from '../../resources/resources.ts'
import type { AgentContext } from '../context.ts'
import { reconcileHostResources, logResourceChanges } from '../machine/resource-changes.ts'
import { withReserved } from '../state/stored-resources.ts'
import { usedResources } from '../state/used.ts'
import { reregister } from './registration.ts'

const POLL_MS = minutes(1)

/**
 * A change counts when two checks in a row agree: the memory of a virtual machine may change all the time, and each change rescinds the
 * agent's offers.
 */
export function watchMachine(a: AgentContext): void {
  const { actor, log, options } = a
  const { machineHas } = options
  if (!machineHas) return
  let last: Resources | undefined
  let lastReason = ''
  const poll = async (): Promise<void> => {
    if (a.state.ending !== undefined) return
    try {
      const list = await actor.resume(machineHas())
      const now = Resources.of(list)
      if (last?.equals(now)) lastReason = applyChange(a, list, lastReason)
      last = now
    } catch (error) {
      log.warn({ error: messageOf(error) }, 'failed to detect host resources')
    }
    actor.delay(POLL_MS, poll)
  }
  actor.delay(POLL_MS, poll)
}

/** Returns why the agent offers more than the machine has, or an empty string. `lastReason`: the reason that was returned last time. */
function applyChange(a: AgentContext, now: readonly Resource[], lastReason: string): string {
  const { log, options, state } = a
  const { detected = [] } = options
  const before = state.info.resources ?? []
  const isDetected = ({ name }: Resource): boolean => detected.includes(name)
  const desired = [
    ...before.filter(each => !isDetected(each)),
    ...withReserved(now.filter(isDetected), detected, state.stored.resources),
  ]
  const reconciled = reconcileHostResources(before, desired, detected, usedResources(state))
  const { resources, changed } = reconciled
  const why = logResourceChanges(log, reconciled, lastReason)
  if (changed.length > 0) {
    state.info = { ...state.info, resources: [...resources] }
    if (state.info.id) {
      options.checkpoints
        .agent(state.info)
        .catch(error => log.warn({ error: messageOf(error) }, 'failed to write slave.info'))
      reregister(a, "the agent's resources have changed")
    }
  }
  return why
}
