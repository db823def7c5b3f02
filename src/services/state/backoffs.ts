// Exponential backoff for the launches of apps whose instances fail.

import type { App, AppId, Version } from '../model/app.ts'

interface Delay {
  readonly lengthMs: number
  readonly untilMs: number
  /** Without a failure by then, the delay is forgotten. */
  readonly forgottenAtMs: number
}

/** One delay for each app and version of its configuration. */
export class Backoffs {
  readonly #delays = new Map<AppId, Map<Version, Delay>>()

  /**
   * An instance of this version has failed. During a delay no instance is started. So an instance
   * that fails during a delay was started earlier, and says nothing new: an agent that dies with
   * fifty instances causes the same delay as a single failure.
   */
  failed(app: App, nowMs: number, version: Version = app.versionInfo.lastConfigChangeAt): void {
    const delays = this.#delays.get(app.id) ?? new Map<Version, Delay>()
    for (const [old, { forgottenAtMs }] of delays) if (forgottenAtMs <= nowMs) delays.delete(old)
    const last = delays.get(version)
    if (last && lasts(last, nowMs)) return
    const maximumMs = app.maxLaunchDelaySeconds * 1000
    const grownMs = last ? last.lengthMs * app.backoffFactor : app.backoffSeconds * 1000
    const lengthMs = Math.min(maximumMs, grownMs)
    const untilMs = nowMs + lengthMs
    delays.set(version, { lengthMs, untilMs, forgottenAtMs: untilMs + maximumMs })
    this.#delays.set(app.id, delays)
  }

  /**
   * Forgets the delays of all versions: after a restart, by request, because an agent is drained,
   * or because the app is removed.
   */
  reset(id: AppId): void {
    this.#delays.delete(id)
  }

  /** Until when no instance may be started; absent if there is no delay. */
  until(app: App, nowMs: number): number | undefined {
    const delay = this.#delays.get(app.id)?.get(app.versionInfo.lastConfigChangeAt)
    return delay && lasts(delay, nowMs) ? delay.untilMs : undefined
  }
}

/**
 * A delay whose start is in the future counts as over: the machine's clock was set back, and the
 * app would wait that much longer.
 */
const lasts = ({ lengthMs, untilMs }: Delay, nowMs: number): boolean =>
  nowMs < untilMs && nowMs >= untilMs - lengthMs
