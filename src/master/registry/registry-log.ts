// Stores the registrar's entries in the replicated log, or nowhere (for trying things out).

import type { Ref } from '../../actors/protocol.ts'
import { UserError } from '../../base/errors.ts'
import { type OwnedLog, ownedLog } from '../../failover/owned-log.ts'
import type { LogService } from '../../log/log.ts'

export function replicatedLog(ref: Ref<(typeof LogService)['entries']>): OwnedLog {
  const log = ownedLog(ref, 'master')
  return {
    ...log,
    append: async bytes => {
      try {
        return await log.append(bytes)
      } catch (error) {
        throw error instanceof UserError && error.code === 'too_large' ? tooLarge(error) : error
      }
    },
  }
}

/** The hint names what can be reduced: only data that grows with the cluster can make the registry too large. */
function tooLarge(cause: UserError): UserError {
  return new UserError('too_large', `The registry cannot be written. ${cause.message}`, {
    hint:
      'Retain fewer unreachable and gone agents (--registry_max_agent_count, --registry_max_agent_age), ' +
      'or split the cluster.',
    cause,
  })
}

/** Stores nothing: the registry is lost at the end of the process. */
export function memoryLog(): OwnedLog {
  let next = 1
  return {
    learned: () => Promise.resolve({ begin: 1, end: 0 }),
    recover: () => Promise.resolve({ begin: 1, end: 0 }),
    read: () => Promise.resolve([]),
    append: () => Promise.resolve(next++),
    truncate: () => Promise.resolve(),
  }
}
