// Parses the upgrade strategy and the unreachable strategy of an app.

import {
  type App,
  isSingle as isSingleApp,
  MAX_FAILURES,
  MIN_READY_SECONDS,
  numericLabel,
  TIMEOUT_SECONDS,
  type Volume,
} from '../model/app.ts'
import type { AppInput } from './schema.ts'
import type { Problems } from './problems.ts'

const SINGLE = 'the label MARATHON_SINGLE_INSTANCE_APP allows one instance at a time'

/** Validates the number of instances. Returns the problem, if any. */
export const instancesProblem = (app: Pick<App, 'labels' | 'instances'>): string | undefined =>
  isSingleApp(app) && app.instances > 1
    ? `must be 1 or 0, not ${app.instances}, because ${SINGLE}`
    : undefined

export function readStrategies(
  given: AppInput,
  volumes: readonly Volume[],
  problems: Problems,
): Pick<App, 'upgradeStrategy' | 'unreachableStrategy'> {
  const isResident = volumes.some(volume => 'persistent' in volume)
  const { labels = {} } = given
  for (const label of [MAX_FAILURES, MIN_READY_SECONDS, TIMEOUT_SECONDS]) {
    if (labels[label] === undefined || numericLabel({ labels }, label) !== undefined) continue
    problems.add(`/labels/${label}`, `must be an integer, not '${labels[label]}'`)
  }
  if (isResident && given.killSelection === 'OLDEST_FIRST') {
    problems.warn(
      '/killSelection',
      'does not choose among instances with persistent volumes: scaling down stops the highest replicas',
    )
  }
  return {
    upgradeStrategy: readUpgradeStrategy(given, volumes, isResident, problems),
    unreachableStrategy: readUnreachableStrategy(given, isResident, problems),
  }
}

function readUpgradeStrategy(
  { upgradeStrategy: strategy, labels = {}, instances = 1 }: AppInput,
  volumes: readonly Volume[],
  isResident: boolean,
  problems: Problems,
): App['upgradeStrategy'] {
  const isSingle = isSingleApp({ labels })
  const hasData = isResident || volumes.some(volume => 'external' in volume)
  const found = {
    minimumHealthCapacity: strategy?.minimumHealthCapacity ?? (isSingle ? 0 : hasData ? 0.5 : 1),
    maximumOverCapacity: strategy?.maximumOverCapacity ?? (isSingle || hasData ? 0 : 1),
  }
  const mustBeZero = (field: keyof typeof found, why: string): void => {
    if (found[field] === 0) return
    problems.rule(
      ['upgradeStrategy', 'labels', 'container'],
      `/upgradeStrategy/${field}`,
      `must be 0, not ${found[field]}, because ${why}`,
    )
  }
  if (isSingle) {
    const surplus = instancesProblem({ labels, instances })
    if (surplus !== undefined) problems.add('/instances', surplus)
    mustBeZero('minimumHealthCapacity', SINGLE)
    mustBeZero('maximumOverCapacity', SINGLE)
  } else if (isResident) {
    mustBeZero('maximumOverCapacity', 'instances with persistent volumes are upgraded in place')
  }
  return found
}

function readUnreachableStrategy(
  { unreachableStrategy: strategy }: AppInput,
  isResident: boolean,
  problems: Problems,
): App['unreachableStrategy'] {
  if (isResident) {
    if (strategy !== undefined && strategy !== 'disabled') {
      problems.rule(
        ['container'],
        '/unreachableStrategy',
        'must be "disabled", because a new instance would not have the data of the persistent volumes',
      )
    }
    return 'disabled'
  }
  if (strategy === 'disabled') return strategy
  const { inactiveAfterSeconds = 0, expungeAfterSeconds = inactiveAfterSeconds } = strategy ?? {}
  if (inactiveAfterSeconds > expungeAfterSeconds) {
    problems.add(
      '/unreachableStrategy/inactiveAfterSeconds',
      `must be at most expungeAfterSeconds (${expungeAfterSeconds})`,
    )
  }
  return { inactiveAfterSeconds, expungeAfterSeconds }
}
