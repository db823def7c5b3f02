// Why a scheduler of services ends instances: each kill needs a reason, and an upgrade leaves enough others in service. The reasons are
// looked up in the books before the decision, by rules that share no code with it.

import type { ServiceState } from '../../../src/services/state/state.ts'
import type { Effects } from '../../../src/services/reconcile/reconciler.ts'
import type { App } from '../../../src/services/model/app.ts'
import type { Instance } from '../../../src/services/model/instance.ts'
import type { Marathon } from '../../../src/services/marathon.ts'

const LAUNCH_TIMEOUT_MS = 300_000
/** Binary fractions are not exact. */
const ROUNDING = 1e-9

/** Checks all decisions of this scheduler from now on. */
export function judgeKills(
  marathon: Pick<Marathon, 'services' | 'decide'>,
  problem: (text: string) => void,
): void {
  const decide = marathon.decide.bind(marathon)
  marathon.decide = () => {
    const { state, now } = marathon.services
    const before = new Map(state.instances)
    const effects = decide()
    for (const text of unfounded(state, before, effects, now())) problem(text)
    return effects
  }
}

function unfounded(
  books: ServiceState,
  before: ReadonlyMap<string, Instance>,
  { kills }: Effects,
  nowMs: number,
): readonly string[] {
  const found: string[] = []
  const apps = new Set<string>()
  for (const { id, appId } of kills) {
    const instance = before.get(id)
    // Somebody has asked for its end, or the kill is repeated.
    if (instance?.goal !== 'run') continue
    apps.add(appId)
    const why = reasonAgainst(books, before, instance, nowMs)
    if (why !== undefined) found.push(`${id} (${instance.state}) is killed ${why}`)
  }
  for (const id of apps) {
    const app = books.tree.apps.get(id)
    const text = app && tooFew(books, before, app, kills)
    if (text !== undefined) found.push(text)
  }
  return found
}

const isLate = ({ state, stagedAtMs }: Instance, nowMs: number): boolean =>
  (state === 'TASK_STAGING' || state === 'TASK_STARTING') && nowMs >= stagedAtMs + LAUNCH_TIMEOUT_MS

const isIll = ({ health }: Instance): boolean =>
  health.some(result => result !== undefined && !result.alive)

/** Undefined if there is a reason for the kill. */
function reasonAgainst(
  books: ServiceState,
  before: ReadonlyMap<string, Instance>,
  instance: Instance,
  nowMs: number,
): string | undefined {
  const { appId, version } = instance
  if (isLate(instance, nowMs) || isIll(instance)) return undefined
  const locks = [...books.deployments.values()].filter(({ after }) => Object.hasOwn(after, appId))
  const app = books.tree.apps.get(appId)
  if (!app) return undefined
  if (locks.some(({ after }) => after[appId] === null)) return undefined
  const others = [...before.values()].filter(other => other.appId === appId && other.goal === 'run')
  // A deployment may have ended in the same decision.
  if (version !== app.versionInfo.lastConfigChangeAt) return undefined
  const least = Math.min(
    app.instances,
    ...locks.map(({ before: old }) => old[appId]?.instances ?? 0),
  )
  if (others.length > least) return undefined
  return `though ${app.instances} are wanted and ${others.length} are there`
}

/** A kill may not take more from service than the app allows. */
function tooFew(
  books: ServiceState,
  before: ReadonlyMap<string, Instance>,
  app: App,
  kills: readonly Instance[],
): string | undefined {
  if (app.labels['MARATHON_SINGLE_INSTANCE_APP'] === 'true') return undefined
  const serves = (instance: Instance): boolean => {
    const { state, appId, goal, health } = instance
    const checks = books.definitionOf(instance)?.healthChecks ?? []
    const isCounted = appId === app.id && goal === 'run' && state === 'TASK_RUNNING'
    return isCounted && checks.every((_, index) => health[index]?.alive)
  }
  const taken = kills.filter(({ id }) => {
    const instance = before.get(id)
    return instance !== undefined && serves(instance)
  })
  if (taken.length === 0) return undefined
  const left = [...books.instancesOf(app.id).values()].filter(serves).length
  const { minimumHealthCapacity } = app.upgradeStrategy
  const least = Math.ceil(app.instances * minimumHealthCapacity - ROUNDING)
  if (left >= least) return undefined
  return `${taken.length} instances of ${app.id} are killed, and ${left} serve on: ${least} have to`
}
