// Chooses the version that a rollback returns to: the newest earlier one that did not fail.

import * as v from 'valibot'
import { UserError } from '../../base/errors.ts'
import { flat, serviceName } from '../../services/model/ids.ts'
import { leaderOf, type Masters } from '../client/caller.ts'
import { listed } from '../client/listed.ts'
import { clean } from '../shell/table.ts'
import type { App } from './api.ts'
import type { Past } from './stack.ts'
import { outdatedVersions } from './status.ts'

/** A task that ran for so long counts as a success of its version, unless it was unhealthy. */
const MIN_RUN_SECONDS = 10
const FAILED = new Set(['TASK_FAILED', 'TASK_FINISHED', 'TASK_ERROR'])

/** Times are in seconds since the epoch. */
const Run = v.object({
  name: v.string(),
  state: v.string(),
  started: v.optional(v.number()),
  ended: v.optional(v.number()),
  healthy: v.optional(v.boolean()),
})
export type Run = v.InferOutput<typeof Run>

/**
 * Why the definition `past`, which was in force until `until`, is no place to return to; undefined
 * if nothing speaks against it. `runs`: the app's tasks that the master remembers. Pure.
 */
export function whyFailed(
  past: App,
  until: string,
  present: App | undefined,
  runs: readonly Run[],
): string | undefined {
  if (past.version === present?.version) return undefined
  const own = runs.filter(({ started, ended = 0 }) => {
    const atMs = (started ?? ended) * 1000
    return atMs >= Date.parse(past.version) && atMs < Date.parse(until)
  })
  const hasFailed = ({ state, healthy }: Run): boolean => FAILED.has(state) || healthy === false
  const hasWorked = ({ started, ended = Number.POSITIVE_INFINITY, healthy }: Run): boolean =>
    started !== undefined && healthy !== false && ended - started >= MIN_RUN_SECONDS
  if (own.some(hasFailed) && !own.some(hasWorked)) return `the instances of ${past.id} failed`
  const [oldest] = present ? outdatedVersions(present) : []
  const isUnfinished = oldest && oldest.version < (past.versionInfo?.lastConfigChangeAt ?? '')
  return isUnfinished ? `the update of ${past.id} did not finish` : undefined
}

/** Prints a note for each version that it skips. `choose`: how the user names a version. */
export async function rollbackTarget(
  masters: Masters,
  subject: string,
  present: ReadonlyMap<string, App>,
  versions: AsyncIterable<Past>,
  choose: string,
): Promise<string> {
  const note = (text: string): void => void process.stderr.write(`note: ${clean(text)}\n`)
  const cache = new Map<string, readonly Run[]>()
  let isKnown = true
  const runsOf = async (id: string): Promise<readonly Run[]> => {
    if (!isKnown || cache.has(id)) return cache.get(id) ?? []
    try {
      const rows = await listed(await leaderOf(masters), 'tasks', `${flat(id)}.`, Run)
      cache.set(id, rows?.filter(({ name }) => name === serviceName(id)) ?? [])
    } catch (error) {
      if (!(error instanceof UserError)) throw error
      isKnown = false
      note(`Only the master knows whether earlier versions failed. ${error.message}`)
    }
    return cache.get(id) ?? []
  }
  let skipped = 0
  for await (const { version, until, apps } of versions) {
    let why: string | undefined
    for (const app of apps.values()) {
      why ??= whyFailed(app, until, present.get(app.id), await runsOf(app.id))
    }
    if (why === undefined) return version
    note(`Skipping version ${version}: ${why}.`)
    skipped++
  }
  if (skipped === 0) throw new UserError('not_found', `${subject} has no earlier version.`)
  throw new UserError('not_found', `${subject} has no earlier version that worked.`, {
    hint: `To return to one anyway: ${choose}`,
  })
}
