// Detects a scheduler that was restarted without its state, while the tasks of its predecessor run.

import * as v from 'valibot'
import { UserError } from '../../base/errors.ts'
import { findLeader, type Masters } from '../client/caller.ts'
import { fetchList } from '../client/lists.ts'
import { runsOf } from './runs.ts'

const Framework = v.object({ id: v.string(), state: v.string() })

/**
 * Rejects if a disconnected framework still runs one of these services: a deployment would start a
 * second copy on empty volumes. Does nothing if no master responds.
 */
export async function refuseIfStateIsLost(masters: Masters, ids: readonly string[]): Promise<void> {
  const found = await findOrphan(masters, ids).catch((error: unknown) => {
    if (!(error instanceof UserError)) throw error
  })
  if (!found) return
  throw new UserError(
    'conflict',
    `Nothing was changed. ${found.id} still runs under the disconnected framework ${found.framework}, and this scheduler does not know the service.`,
    {
      hint: "Restart mesos-marathon with its previous --work_dir. '--force' starts a second copy with empty volumes.",
    },
  )
}

async function findOrphan(
  masters: Masters,
  ids: readonly string[],
): Promise<{ readonly id: string; readonly framework: string } | undefined> {
  const master = await findLeader(masters)
  const frameworks = (await fetchList(master, 'frameworks', '', Framework)) ?? []
  const disconnected = frameworks.filter(({ state }) =>
    ['disconnected', 'recovered'].includes(state),
  )
  if (disconnected.length === 0) return undefined
  for (const id of ids) {
    const running = (await runsOf(master, id)).filter(({ state }) => state === 'TASK_RUNNING')
    const owner = disconnected.find(it => running.some(run => run.framework_id === it.id))
    if (owner) return { id, framework: owner.id }
  }
  return undefined
}
