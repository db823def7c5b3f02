// Lets an empty replica vote because an operator says that its log is new. Where replicas may not start a new log by
// themselves (`autoInitialize: false`), the operator has to do this with each of them. It needs an operator, because a
// replica that has lost its disk looks the same: if such a replica were initialized, it would vote without its earlier votes.

import { UserError } from '../../base/errors.ts'
import { restore } from './restore.ts'
import type { Storage, StorageWarning } from '../disk/storage.ts'

/** Opens, writes and closes `storage`. Rejects with a `UserError` if the storage is not empty. */
export async function initializeReplica(storage: Storage): Promise<readonly StorageWarning[]> {
  const { acceptor, warnings } = await restore(storage)
  try {
    const { status } = acceptor.metadata
    if (status !== 'EMPTY') {
      throw new UserError('conflict', `The log is not empty: its replica is ${status}.`, {
        hint: 'A replica is initialized once, before it first runs. Nothing was changed.',
      })
    }
    await storage.persist(acceptor.become('VOTING'))
    return warnings
  } finally {
    await storage.close()
  }
}
