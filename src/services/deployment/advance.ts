// The progress of a deployment through its steps, and its rollback if its apps keep failing.

import { type App, type AppId, MAX_FAILURES, numericLabel, TIMEOUT_SECONDS } from '../model/app.ts'
import type { Action, Deployment } from '../model/deployment.ts'
import type { Change, Decision, DecisionInputs } from '../model/decision.ts'
import type { Limits } from '../state/settings.ts'

/** The target state of one app at the present step of a deployment. */
export interface AppTarget {
  /** The definition in force. It is the old one until the deployment reaches the app's step. */
  readonly app: App
  readonly change: Change
  readonly facts: Pick<DecisionInputs, 'sinceMs' | 'before'>
  /** The last definition that was deployed completely, while the app is being upgraded. */
  readonly previous?: App | undefined
}

export interface Progress {
  /** The deployment as it is from now on. */
  readonly deployment: Deployment
  /** The decision for each affected app that runs or shall run. */
  readonly decisions: ReadonlyMap<AppId, Decision>
  readonly state: 'running' | 'done' | 'failed'
  /** The reason for a failure, for display. */
  readonly reason?: string
  /**
   * The definitions that a failed deployment is rolled back to. An app that did not exist before is
   * not among them: it stays, shown as failed. Empty: nothing is to be done.
   */
  readonly rollbackTo: Readonly<Record<AppId, App>>
  /** When to call `advance` again, even if nothing has happened by then. */
  readonly wakeAtMs?: number
}

/**
 * Advances the deployment as far as possible. `decide` decides for one app; the caller may cache
 * its results until that app changes.
 */
export function advance(
  deployment: Deployment,
  decide: (target: AppTarget) => Decision,
  nowMs: number,
  limits: Limits = {},
): Progress {
  const { steps } = deployment
  const appSteps = stepsByApp(deployment)
  const decisions = new Map<AppId, Decision>()
  const decideAt = (id: AppId, step: number): Decision | undefined => {
    const target = targetFor(deployment, id, appSteps.get(id), step)
    if (!target) return undefined
    const decision = decide(target)
    decisions.set(id, decision)
    return decision
  }
  let step = deployment.currentStep
  while (step < steps.length) {
    const now = step
    if (!steps[now]!.map(({ app }) => decideAt(app, now)?.isDone ?? true).every(Boolean)) break
    step++
  }
  for (const id of affected(deployment)) if (!decisions.has(id)) decideAt(id, step)
  const next = step === deployment.currentStep ? deployment : { ...deployment, currentStep: step }
  const common = { deployment: next, decisions, rollbackTo: {} }
  if (step === steps.length) return { ...common, state: 'done' }
  const { reason, atMs } = failureOf(next, decisions, limits, nowMs)
  if (reason !== undefined)
    return { ...common, state: 'failed', reason, rollbackTo: rollbackTargets(next) }
  let wakeAtMs = atMs
  for (const decision of decisions.values()) {
    wakeAtMs = Math.min(wakeAtMs, decision.wakeAtMs ?? Infinity)
  }
  return { ...common, state: 'running', ...(wakeAtMs !== Infinity && { wakeAtMs }) }
}

/**
 * An app's action, and the index of its step. StartApplication does nothing, so it gets no
 * `AppStep`.
 */
interface AppStep {
  readonly step: number
  readonly action: Action['action']
}

function stepsByApp({ steps }: Deployment): ReadonlyMap<AppId, AppStep> {
  const appSteps = new Map<AppId, AppStep>()
  for (const [step, actions] of steps.entries()) {
    for (const { app, action } of actions) {
      if (action !== 'StartApplication') appSteps.set(app, { step, action })
    }
  }
  return appSteps
}

const affected = ({ before, after }: Deployment): Set<AppId> =>
  new Set([...Object.keys(before), ...Object.keys(after)])

/** The definition that holds until the app's step comes. */
const keptUntilStep = ({ before, kept = {} }: Deployment, id: AppId): App | null =>
  (Object.hasOwn(kept, id) ? kept[id] : before[id]) ?? null

/** The apps whose steps the deployment has not completed. */
export const unfinished = ({ steps, currentStep }: Deployment): ReadonlySet<AppId> =>
  new Set(steps.slice(currentStep).flatMap(actions => actions.map(({ app }) => app)))

/**
 * For a deployment that replaces others: the definitions still in force for the apps that the
 * replaced ones had not finished.
 */
export function keptFrom(
  replaced: readonly Deployment[],
  ids: readonly AppId[],
): Pick<Deployment, 'kept'> {
  const found = replaced.flatMap(deployment => {
    const appSteps = stepsByApp(deployment)
    return ids.flatMap(id => {
      const step = appSteps.get(id)?.step ?? -1
      if (step > deployment.currentStep) return [[id, keptUntilStep(deployment, id)] as const]
      // `before` is for a rollback. An app that was being deployed does not return to it meanwhile.
      const app = step === deployment.currentStep ? deployment.after[id] : undefined
      return app ? [[id, app] as const] : []
    })
  })
  return found.length === 0 ? {} : { kept: Object.fromEntries(found) }
}

/** Absent for an app that does not exist at this step. */
function targetFor(
  deployment: Deployment,
  id: AppId,
  appStep: AppStep | undefined,
  step: number,
): AppTarget | undefined {
  const { before, after, startedAtMs: sinceMs } = deployment
  const change = appStep?.step === step ? appStep.action : null
  const old =
    keptUntilStep(deployment, id) ?? (change === 'StopApplication' ? before[id] : null) ?? undefined
  const isOld = change === 'StopApplication' || (appStep !== undefined && step < appStep.step)
  const app = isOld ? old : (after[id] ?? undefined)
  if (!app) return undefined
  const facts = old && old !== app ? { sinceMs, before: old } : { sinceMs }
  const previous = change === 'RestartApplication' ? before[id] : undefined
  return { app, change, facts, ...(previous && { previous }) }
}

/**
 * The reason why the deployment has failed by now; otherwise the time at which it will time out.
 */
function failureOf(
  deployment: Deployment,
  decisions: ReadonlyMap<AppId, Decision>,
  limits: Limits,
  nowMs: number,
): { readonly reason?: string; readonly atMs: number } {
  const { steps, currentStep, after, failures = {}, startedAtMs, rollbackOf } = deployment
  // A rollback never fails: there is no earlier version to return to.
  if (rollbackOf !== undefined) return { atMs: Infinity }
  const own = (id: AppId, label: string): number | undefined => {
    const app = after[id]
    return app ? numericLabel(app, label) : undefined
  }
  for (const [id, count] of Object.entries(failures)) {
    const maximum = own(id, MAX_FAILURES) ?? limits.maxFailures ?? Infinity
    if (count > maximum) return { reason: `${id} has failed ${count} times`, atMs: Infinity }
  }
  let atMs = Infinity
  for (const { app: id } of steps[currentStep]!) {
    const decision = decisions.get(id)
    if (!decision || decision.isDone) continue
    const seconds = own(id, TIMEOUT_SECONDS)
    const timeoutMs = seconds === undefined ? (limits.timeoutMs ?? Infinity) : seconds * 1000
    const endsAtMs = startedAtMs + timeoutMs
    if (endsAtMs <= nowMs) {
      const reason = `${id} is not done after ${timeoutMs / 1000} s: ${decision.waitsFor}`
      return { reason, atMs: endsAtMs }
    }
    atMs = Math.min(atMs, endsAtMs)
  }
  return { atMs }
}

function rollbackTargets({ before }: Deployment): Readonly<Record<AppId, App>> {
  return Object.fromEntries(Object.entries(before).flatMap(([id, app]) => (app ? [[id, app]] : [])))
}
