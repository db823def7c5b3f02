// Recent failures of each app's desired version: whether it is failing, and on which agents.

import { minutes, seconds } from '../../base/duration.ts'
import type { App, AppId, Version } from '../model/app.ts'
import type { Instance } from '../model/instance.ts'

/** An instance that was healthy for this long has shown that its version and its agent work. */
export const HEALTHY_RUN_MS = seconds(10)
/** An app is failing from this many consecutive failures on. */
export const FAILING = 3
/** An agent is avoided from this many consecutive failures on, for `AVOID_MS` after the last. */
const AVOIDED = 2
const AVOID_MS = minutes(10)

interface Streak {
  readonly count: number
  readonly lastAtMs: number
}

interface History {
  readonly version: Version
  streak: Streak | undefined
  readonly agents: Map<string, Streak>
}

export class FailureHistory {
  readonly #apps = new Map<AppId, History>()

  /** `isEarly`: the instance failed before it had a healthy run, so its agent may be the cause. */
  failed({ appId, version, agentId, stagedAtMs }: Instance, isEarly: boolean, nowMs: number): void {
    let history = this.#apps.get(appId)
    if (history?.version !== version) {
      history = { version, streak: undefined, agents: new Map() }
      this.#apps.set(appId, history)
    }
    // Instances that were launched together and fail together count once.
    const next = (streak: Streak | undefined): Streak =>
      streak && stagedAtMs < streak.lastAtMs && nowMs >= streak.lastAtMs
        ? streak
        : { count: (streak?.count ?? 0) + 1, lastAtMs: nowMs }
    history.streak = next(history.streak)
    if (isEarly) history.agents.set(agentId, next(history.agents.get(agentId)))
  }

  /**
   * The app works again. `replacements` were launched after the last failure, and clear their
   * agents.
   */
  recovered(id: AppId, replacements: readonly Instance[]): void {
    const history = this.#apps.get(id)
    if (!history) return
    history.streak = undefined
    for (const { agentId } of replacements) history.agents.delete(agentId)
  }

  forget(id: AppId): void {
    this.#apps.delete(id)
  }

  /** The consecutive failures of the app's version; undefined if there are none. */
  streak(app: App): Streak | undefined {
    return this.#of(app)?.streak
  }

  avoids(app: App, agentId: string, nowMs: number): boolean {
    const streak = this.#of(app)?.agents.get(agentId)
    return streak !== undefined && streak.count >= AVOIDED && nowMs < streak.lastAtMs + AVOID_MS
  }

  #of({ id, versionInfo }: App): History | undefined {
    const history = this.#apps.get(id)
    return history?.version === versionInfo.lastConfigChangeAt ? history : undefined
  }
}
