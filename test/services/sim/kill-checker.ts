// Why a scheduler of services ends instances: each kill needs a reason, and an upgrade leaves
// enough others in service. The reasons are looked up in the state before the decision, by rules
// that share no code with it.

import type { ServiceState } from '../../../src/services/state/state.ts'
import type { Effects } from '../../../src/services/reconcile/reconciler.ts'
import type { App } from '../../../src/services/model/app.ts'
import type { Instance } from '../../../src/services/model/instance.ts'
import type { Marathon } from '../../../src/services/marathon.ts'

const LAUNCH_TIMEOUT_MS = 300_000
/** Binary fractions are not exact. */
const ROUNDING = 1e-9
/** A drain waits this long for room for a replacement. */
const DRAIN_TIMEOUT_MS = 30_000

/** Checks all decisions of this scheduler from now on. */
export function judgeKills(
  marathon: Pick<Marathon, 'services' | 'decide'>,
  problem: (text: string) => void,
): void {
  const decide = marathon.decide.bind(marathon)
  marathon.decide = () => {
    const { state, queue, now } = marathon.services
    const before = new Map(state.instances)
    const nowMs = now()
    const unplaced = [...queue].filter(([, it]) => nowMs >= it.unplacedSinceMs + DRAIN_TIMEOUT_MS)
    const effects = decide()
    const withoutRoom = new Set(unplaced.map(([id]) => id))
    for (const text of unfounded(state, before, effects, nowMs, withoutRoom)) problem(text)
    return effects
  }
}

function unfounded(
  state: ServiceState,
  before: ReadonlyMap<string, Instance>,
  { kills }: Effects,
  nowMs: number,
  withoutRoom: ReadonlySet<string>,
): readonly string[] {
  const found: string[] = []
  const apps = new Set<string>()
  for (const { id, appId } of kills) {
    const instance = before.get(id)
    // Somebody has asked for its end, or the kill is repeated.
    if (instance?.goal !== 'run') continue
    apps.add(appId)
    const why = reasonAgainst(state, before, instance, nowMs)
    if (why !== undefined) found.push(`${id} (${instance.state}) is killed ${why}`)
  }
  for (const id of apps) {
    const app = state.tree.apps.get(id)
    if (!app) continue
    // These instances end whether or not others serve.
    const isExempt = (instance: Instance): boolean =>
      isScaledAway(state, app, instance) || (instance.isDraining === true && withoutRoom.has(id))
    const judged = kills.filter(instance => instance.appId === id && !isExempt(instance))
    const text = tooFew(state, before, inForce(state, app), judged)
    if (text !== undefined) found.push(text)
  }
  return found
}

/** Until its step of a deployment comes, an app keeps the limits of its earlier definition. */
function inForce({ deployments }: ServiceState, app: App): App {
  for (const { steps, currentStep, kept, before } of deployments.values()) {
    const later = steps.slice(currentStep + 1).flat()
    if (later.some(it => it.app === app.id)) return kept?.[app.id] ?? before[app.id] ?? app
  }
  return app
}

const isLate = ({ state, stagedAtMs }: Instance, nowMs: number): boolean =>
  (state === 'TASK_STAGING' || state === 'TASK_STARTING') && nowMs >= stagedAtMs + LAUNCH_TIMEOUT_MS

const isIll = ({ health }: Instance): boolean =>
  health.some(result => result !== undefined && !result.alive)

const isScaledAway = (state: ServiceState, app: App, { localVolumes }: Instance): boolean =>
  localVolumes.some(it => (state.volumes.get(it.persistenceId)?.replica ?? 0) >= app.instances)

/** Undefined if there is a reason for the kill. */
function reasonAgainst(
  state: ServiceState,
  before: ReadonlyMap<string, Instance>,
  instance: Instance,
  nowMs: number,
): string | undefined {
  const { appId, version } = instance
  if (isLate(instance, nowMs) || isIll(instance) || instance.isDraining) return undefined
  const locks = [...state.deployments.values()].filter(({ after }) => Object.hasOwn(after, appId))
  const app = state.tree.apps.get(appId)
  if (!app) return undefined
  if (locks.some(({ after }) => after[appId] === null)) return undefined
  const others = [...before.values()].filter(other => other.appId === appId && other.goal === 'run')
  // A deployment may have ended in the same decision.
  if (version !== app.versionInfo.lastConfigChangeAt) return undefined
  if (instance.localVolumes.length > 0)
    return isScaledAway(state, app, instance)
      ? undefined
      : `though it is one of the first ${app.instances} replicas`
  const least = Math.min(
    app.instances,
    ...locks.map(({ before: old }) => old[appId]?.instances ?? 0),
  )
  if (others.length > least) return undefined
  return `though ${app.instances} are wanted and ${others.length} are there`
}

/** A kill may not take more from service than the app allows. */
function tooFew(
  state: ServiceState,
  before: ReadonlyMap<string, Instance>,
  app: App,
  kills: readonly Instance[],
): string | undefined {
  if (app.labels['MARATHON_SINGLE_INSTANCE_APP'] === 'true') return undefined
  const serves = (instance: Instance): boolean => {
    const { state: taskState, appId, goal, health } = instance
    const checks = state.definitionOf(instance)?.healthChecks ?? []
    const isCounted = appId === app.id && goal === 'run' && taskState === 'TASK_RUNNING'
    return isCounted && checks.every((_, index) => health[index]?.alive)
  }
  const taken = kills.filter(({ id }) => {
    const instance = before.get(id)
    return instance !== undefined && serves(instance)
  })
  if (taken.length === 0) return undefined
  const left = [...state.instancesOf(app.id).values()].filter(serves).length
  const { minimumHealthCapacity } = app.upgradeStrategy
  // A replica with volumes has to stop before its successor can start.
  const most = taken.some(it => it.localVolumes.length > 0) ? app.instances - 1 : Infinity
  const least = Math.min(most, Math.ceil(app.instances * minimumHealthCapacity - ROUNDING))
  if (left >= least) return undefined
  return `${taken.length} instances of ${app.id} are killed, and ${left} serve on: ${least} have to`
}
