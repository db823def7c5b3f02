// Tells a stopped log that its masters have new addresses (home.ts). The operator vouches that they are the same
// masters: no other process has a copy of this log, and no master of the new list has another log.

import type { Address } from '../../actors/pid.ts'
import { UserError } from '../../base/errors.ts'
import { restore } from './restore.ts'
import { majorityOf } from '../members/quorum.ts'
import type { Home, Storage } from '../disk/storage.ts'

/**
 * Opens, writes and closes `storage`. Resolves with the log's former home. Rejects with a `UserError` if the log cannot
 * move there.
 */
export async function relocate(
  storage: Storage,
  self: Address,
  members: readonly Address[],
): Promise<Home | undefined> {
  const { acceptor } = await restore(storage)
  try {
    const { home, membership, metadata } = acceptor
    if (metadata.status === 'EMPTY')
      throw new UserError('conflict', 'The log is empty: it can be started anywhere.')
    const quorum = majorityOf(members.length)
    const listed = membership?.members ?? home?.members ?? []
    const isAsMany = listed.length > 0 ? listed.length === members.length : home?.quorum === quorum
    if (home && !isAsMany) {
      const count = listed.length > 0 ? `${listed.length} masters` : `a quorum of ${home.quorum}`
      throw new UserError('conflict', `The log has ${count}, and these are ${members.length}.`, {
        hint: 'List as many masters as before. To change their number, use mesos-log members while they run. If a majority is permanently lost: mesos-log restore.',
      })
    }
    // The same members with new addresses. This counts as the next change of members, so that a replica that remembers the previous change
    // cannot undo the new addresses.
    const renamed = membership && {
      at: membership.at,
      proposal: membership.proposal,
      version: membership.version + 1,
      members: [...members],
    }
    await storage.persist([
      ...(renamed ? acceptor.adopt(renamed) : []),
      ...acceptor.settleIn({ self, kind: 'list', members, quorum }),
    ])
    return home
  } finally {
    await storage.close()
  }
}
