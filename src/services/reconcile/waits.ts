// The text that says what an app waits for.

import type { App } from '../model/app.ts'
import type { Instance } from '../model/instance.ts'
import type { Census } from './instance-sets.ts'
import type { Facts } from './decision.ts'
import { isHealthy } from '../model/health.ts'

/** At most so many hosts are named. */
const HOSTS = 3

export interface Launches {
  readonly start: number
  readonly resume: readonly Instance[]
}

/** Empty if nothing is missing. `isGated`: instances have to be ready, too. */
export function waitsFor(
  app: App,
  census: Census,
  { start, resume }: Launches,
  facts: Facts,
  isGated: boolean,
): string {
  const away = [...census.awaited]
  let starting = 0
  let unhealthy = 0
  let unready = 0
  for (const instance of [...census.current, ...census.old]) {
    if (instance.state === 'TASK_UNREACHABLE') away.push(instance)
    else if (instance.state !== 'TASK_RUNNING') starting++
    else if (!isHealthy(census.definition(instance), instance)) unhealthy++
    else if (isGated && !instance.isReady) unready++
  }
  const isHeld = facts.heldUntilMs !== undefined
  const held = isHeld ? 'held back for a while, because others have failed' : 'to be placed'
  const parts = [
    [start, held],
    [resume.length, `to be started again where their volumes are (${hosts(resume)})`],
    [starting, 'starting'],
    [unhealthy, 'not healthy'],
    [unready, 'not ready'],
    [census.ending, 'being killed'],
    [away.length, `unreachable (${hosts(away)})`],
  ] as const
  const waits = parts.flatMap(([count, words]) => (count > 0 ? [`${count} ${words}`] : []))
  if (waits.length === 0) return ''
  const upgraded = `${census.current.length} of ${app.instances} have the new version: `
  return (census.old.length > 0 && isGated ? upgraded : '') + waits.join(', ')
}

function hosts(instances: readonly Instance[]): string {
  const names = [...new Set(instances.map(({ host }) => host))]
  const shown = names.slice(0, HOSTS).join(', ')
  return names.length > HOSTS ? `${shown} and ${names.length - HOSTS} more` : shown
}
