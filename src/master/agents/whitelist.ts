// With --whitelist, only agents whose host names are in that file are offered. The file is reread periodically.

import { messageOf } from '../../base/errors.ts'
import type { MasterContext } from '../state/context.ts'
import { WHITELIST_INTERVAL_MS } from '../constants.ts'
import { updateAvailability } from './availability.ts'

export type ReadWhitelist = () => Promise<string>

/** `lastError`: the error of the previous read, which is already logged. */
export async function pollWhitelist(
  m: MasterContext,
  read: ReadWhitelist,
  lastError = '',
): Promise<void> {
  let reason = ''
  // Until the file is read nothing is offered.
  m.state.whitelist ??= new Set()
  try {
    const hosts = new Set((await read()).split(/\s+/).filter(host => host !== ''))
    const before = m.state.whitelist
    if (hosts.size !== before.size || [...hosts].some(host => !before.has(host))) {
      m.state.whitelist = hosts
      m.log.info({ hosts: hosts.size }, 'loaded the agent whitelist')
      for (const agent of m.state.agents.values()) updateAvailability(m, agent)
    }
  } catch (error) {
    reason = messageOf(error)
    if (reason !== lastError) {
      m.log.error({ reason }, 'failed to read the whitelist, keeping the previous one')
    }
  }
  m.delay(WHITELIST_INTERVAL_MS, () => pollWhitelist(m, read, reason))
}
