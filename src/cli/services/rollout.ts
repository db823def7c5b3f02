// Decides from successive observations whether a change is done, has failed, or is in progress. Pure.

import { minutes, seconds } from '../../base/duration.ts'
import type { App, Deployment } from './api.ts'
import { hasFailedSince, hasFailures, isReady, isUp, statusOf } from './status.ts'

/** How long all instances must stay up. A broken program usually runs for a moment, too. */
const STABLE_MS = seconds(5)
/** After this time without a new failure, older ones are ignored. */
const RECOVERY_MS = seconds(15)
const FAILING_TIMEOUT_MS = seconds(20)
export const PROGRESS_TIMEOUT_MS = minutes(5)
/** Older schedulers do not report that a service is failing, so its failures are counted here. */
const MAX_FAILURES = 3

export interface Observation {
  /** Undefined when it has ended. */
  readonly deployment: Deployment | undefined
  readonly apps: readonly App[]
}

/** `replaced`: another client changed or removed a service during the rollout. */
export type Verdict = 'done' | 'failing' | 'rolled_back' | 'replaced' | 'stalled' | 'timeout'

export interface Target {
  /** The version of the change. */
  readonly version: string
  /** The services that have to run. */
  readonly ids: readonly string[]
  readonly startedAtMs: number
  /** The overall limit. If there is one, waiting without progress has no limit of its own. */
  readonly timeoutMs: number | undefined
}

/** Whether the app has an earlier definition again, after a failure of the change `version`. */
export const isRolledBack = (app: App, version: string): boolean =>
  app.version > version && (app.versionInfo?.lastConfigChangeAt ?? version) < version

export class Rollout {
  readonly #target: Target
  /** The best value that each measure of progress has had. A crash loop sets no new records. */
  readonly #records = new Map<string, number>()
  readonly #failures = new Map<string, Set<string>>()
  #progressAtMs: number
  #failingSinceMs: number | undefined
  #stable: { readonly state: string; readonly sinceMs: number } | undefined

  constructor(target: Target) {
    this.#target = target
    this.#progressAtMs = target.startedAtMs
  }

  /**
   * Undefined while the change is in progress. `seen` is undefined if the scheduler did not
   * respond.
   */
  observe(observation: Observation | undefined, nowMs: number): Verdict | undefined {
    const { startedAtMs, timeoutMs } = this.#target
    const isLate = timeoutMs !== undefined && nowMs > startedAtMs + timeoutMs
    const verdict = observation && this.#evaluate(observation, nowMs, isLate)
    if (verdict) return verdict
    if (isLate) return 'timeout'
    const isStalled = timeoutMs === undefined && nowMs - this.#progressAtMs > PROGRESS_TIMEOUT_MS
    return isStalled ? 'stalled' : undefined
  }

  #evaluate(observation: Observation, nowMs: number, isLate: boolean): Verdict | undefined {
    const { version, ids } = this.#target
    const { deployment, apps } = observation
    const changed = apps.filter(app => app.version > version)
    if (!deployment) {
      if (apps.length < ids.length) return 'replaced'
      if (!changed.every(app => isRolledBack(app, version))) return 'replaced'
    }
    if (this.#hasProgressed(observation))
      [this.#progressAtMs, this.#failingSinceMs] = [nowMs, undefined]

    const state = apps
      .map(app => `${statusOf(app).upToDate} ${app.lastTaskFailure?.timestamp}`)
      .join()
    if (state !== this.#stable?.state) this.#stable = { state, sinceMs: nowMs }
    const stableMs = nowMs - this.#stable.sinceMs
    const isOutlived = stableMs >= RECOVERY_MS && apps.every(isUp)
    if (!deployment && (isOutlived || apps.every(isReady))) {
      if (changed.length > 0) return 'rolled_back'
      const isIdle = apps.every(({ instances }) => instances === 0)
      if (stableMs >= STABLE_MS || isLate || isIdle) return 'done'
    }

    if (apps.some(app => this.#isFailing(app))) this.#failingSinceMs ??= nowMs
    else if (!apps.some(hasFailures) && stableMs >= STABLE_MS) {
      this.#failingSinceMs = undefined
    }
    const isOverdue = nowMs - (this.#failingSinceMs ?? nowMs) >= FAILING_TIMEOUT_MS
    // An instance that is up right now may be the one that recovers.
    const isDown = (app: App): boolean => hasFailures(app) && statusOf(app).upToDate < app.instances
    return isOverdue && apps.some(isDown) ? 'failing' : undefined
  }

  #hasProgressed({ deployment, apps }: Observation): boolean {
    const measures = apps.flatMap((app): [string, number][] => {
      const { upToDate, outdated } = statusOf(app)
      return [
        [`${app.id} ${app.version} up`, upToDate],
        [`${app.id} ${app.version} outdated`, -outdated],
      ]
    })
    measures.push(['step', deployment?.currentStep ?? Number.POSITIVE_INFINITY])
    const better = measures.filter(
      ([name, value]) => value > (this.#records.get(name) ?? Number.NEGATIVE_INFINITY),
    )
    for (const [name, value] of better) this.#records.set(name, value)
    return better.length > 0
  }

  #isFailing(app: App): boolean {
    if (app.status) return app.status.state === 'failing'
    const times = this.#failures.get(app.id) ?? new Set<string>()
    this.#failures.set(app.id, times)
    if (hasFailedSince(app, app.version)) times.add(app.lastTaskFailure!.timestamp)
    return times.size >= MAX_FAILURES && hasFailures(app)
  }
}
