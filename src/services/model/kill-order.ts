// The order in which to kill an app's instances: the least useful first.

import type { App } from './app.ts'
import { type Instance, isCurrent } from './instance.ts'

/** The most useful state last. */
const STATE_RANK: readonly Instance['state'][] = [
  'TASK_UNREACHABLE',
  'TASK_STAGING',
  'TASK_STARTING',
  'TASK_RUNNING',
]

/**
 * Sorts instances by state, the least useful first; then by version, outdated first; then by the
 * app's `killSelection`.
 */
export function killOrder(
  app: App,
  instances: readonly Instance[],
  isServing: (instance: Instance) => boolean,
): Instance[] {
  const sign = app.killSelection === 'YOUNGEST_FIRST' ? -1 : 1
  const ranked = instances.map(instance => {
    const rank = STATE_RANK.indexOf(instance.state) + (isServing(instance) ? 1 : 0)
    const sinceMs = instance.startedAtMs ?? instance.stagedAtMs
    return { instance, worth: rank * 2 + (isCurrent(app, instance) ? 1 : 0), sinceMs }
  })
  ranked.sort((a, b) => a.worth - b.worth || sign * (a.sinceMs - b.sinceMs))
  return ranked.map(({ instance }) => instance)
}

/** Takes `count` instances in this order, but at most `spare` of those that serve. */
export function take(
  order: readonly Instance[],
  count: number,
  spare: number,
  isServing: (instance: Instance) => boolean,
): Instance[] {
  const taken: Instance[] = []
  let left = spare
  for (const instance of order) {
    if (taken.length >= count) break
    if (isServing(instance) && left-- <= 0) continue
    taken.push(instance)
  }
  return taken
}
