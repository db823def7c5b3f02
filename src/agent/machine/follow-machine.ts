// Resources that no flag gives are detected from the machine. Their amounts may change at a restart, or while the agent runs.

import type { Logger } from '../../base/log.ts'
import type { Resource } from '../../messages/resource.ts'
import { Resources } from '../../resources/resources.ts'

export interface Followed {
  readonly resources: readonly Resource[]
  /** The differences from before, in words. */
  readonly changed: readonly string[]
  /** Why amounts stay as they were although the machine has less, in words. */
  readonly kept: readonly string[]
}

/**
 * `now`: the resources of an agent that starts at this moment. `detected`: names of the resources that are detected from the machine. The
 * agent offers the new amounts, unless its tasks use more: the master could not tell which tasks to end.
 */
export function followMachine(
  before: readonly Resource[],
  now: readonly Resource[],
  detected: readonly string[],
  used: Resources,
): Followed {
  const changed: string[] = []
  const kept: string[] = []
  /** Names of the resources that are offered as before. */
  const unchanged = new Set<string>()
  const [had, has] = [Resources.of(before), Resources.of(now)]
  for (const name of detected) {
    const [was, is] = [had.get(name), has.get(name)]
    if (was === is) continue
    const text = `${name} ${was} → ${is}`
    if (is < was && is < used.get(name)) {
      unchanged.add(name)
      kept.push(`${text}, but tasks have ${used.get(name)}`)
    } else changed.push(text)
  }
  const resources = [
    ...now.filter(({ name }) => !unchanged.has(name)),
    ...before.filter(({ name }) => unchanged.has(name)),
  ]
  return { resources, changed, kept }
}

/**
 * Logs what has changed. Returns why the agent offers more than the machine has, or an empty string. `said`: the previous reason, which is
 * not logged again.
 */
export function reportFollowed(log: Logger, { changed, kept }: Followed, said = ''): string {
  if (changed.length > 0) {
    log.info({ changes: changed.join('; ') }, 'the machine has other resources than before')
  }
  const why = kept.join('; ')
  if (why !== '' && why !== said) {
    log.warn({ why }, 'the machine has less than before; offered as before until these tasks end')
  }
  return why
}
