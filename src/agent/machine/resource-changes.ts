// Resources that no flag gives are detected from the host. Their amounts may change at a restart, or while the agent runs.

import type { Logger } from '../../base/log.ts'
import type { Resource } from '../../messages/resource.ts'
import { Resources } from '../../resources/resources.ts'

export interface ResourceChanges {
  readonly resources: readonly Resource[]
  /** Descriptions of the changes. */
  readonly changed: readonly string[]
  /** Descriptions of the decreases that are deferred because tasks use more. */
  readonly kept: readonly string[]
}

/**
 * `now`: the resources of an agent that starts at this moment. `detected`: names of the resources that are detected from the host. The
 * agent offers the new amounts, unless its tasks use more: the master could not tell which tasks to end.
 */
export function reconcileHostResources(
  before: readonly Resource[],
  now: readonly Resource[],
  detected: readonly string[],
  used: Resources,
): ResourceChanges {
  const changed: string[] = []
  const deferred: string[] = []
  /** Names of the resources that are offered as before. */
  const unchanged = new Set<string>()
  const [had, has] = [Resources.of(before), Resources.of(now)]
  for (const name of detected) {
    const [was, is] = [had.get(name), has.get(name)]
    if (was === is) continue
    const text = `${name} ${was} → ${is}`
    if (is < was && is < used.get(name)) {
      unchanged.add(name)
      deferred.push(`${text}, but tasks have ${used.get(name)}`)
    } else changed.push(text)
  }
  const resources = [
    ...now.filter(({ name }) => !unchanged.has(name)),
    ...before.filter(({ name }) => unchanged.has(name)),
  ]
  return { resources, changed, kept: deferred }
}

/**
 * Logs what has changed. Returns why the agent offers more than the host has, or an empty string. `previous`: the last result, which is
 * not logged again.
 */
export function logResourceChanges(
  log: Logger,
  { changed, kept }: ResourceChanges,
  previous = '',
): string {
  if (changed.length > 0) {
    log.info({ changes: changed.join('; ') }, 'the resources of the host have changed')
  }
  const why = kept.join('; ')
  if (why !== '' && why !== previous) {
    log.warn(
      { why },
      'the host has fewer resources than its tasks use; offering the previous amounts until they exit',
    )
  }
  return why
}
