// Keeps one app from breaking the configuration of all. HAProxy refuses a whole file for one misspelt label, one missing certificate or one
// port that is in use, and then keeps its old configuration, with instances that have long ended.
//
// So an app that is new, or has new labels or ports, is on trial until HAProxy has loaded it. If the load fails, the next configuration has
// the app as it was loaded last, or not at all. The suspects are then tried one at a time.
//
// An app that was loaded can break later, when its certificate is removed. Then every load fails, and new labels or ports may be the fix.

import { seconds } from '../../base/duration.ts'
import { type App, servicePorts } from './apps.ts'

/** An app that HAProxy has refused is tried again after this time: its port may be free by then. */
const RETRY_MS = seconds(60)

interface Suspect {
  readonly fingerprint: string
  readonly dueMs: number
  /** Whether a load has failed in which only this app was new. */
  readonly isRefused: boolean
}

/** The parts of an app that HAProxy may refuse. */
const fingerprint = (app: App): string =>
  JSON.stringify([
    servicePorts(app),
    Object.entries(app.labels).filter(([name]) => name.startsWith('HAPROXY_')),
  ])

export class Trials {
  /** The apps of the last configuration that HAProxy has loaded. Before the first one, nothing is known to work. */
  #loaded: ReadonlyMap<string, App> | undefined
  #chosen: readonly App[] = []
  #onTrial: readonly App[] = []
  #suspects = new Map<string, Suspect>()
  #hasFailed = false
  /** Whether the last load has failed with no app on trial. */
  #isBroken = false
  #fixesDueMs = 0
  #waiting: readonly App[] = []

  /** The ids of apps whose present labels or ports HAProxy refuses. */
  get refused(): readonly string[] {
    return [...this.#suspects].flatMap(([id, { isRefused }]) => (isRefused ? [id] : []))
  }

  /** Whether an app waits for a trial that could begin now. */
  isDue(nowMs: number): boolean {
    return this.#waiting.some(({ id }) => (this.#suspects.get(id)?.dueMs ?? nowMs) <= nowMs)
  }

  /** The apps for the next configuration. The caller reports the result of the load by `loaded` or `failed`. */
  choose(apps: readonly App[], nowMs: number): readonly App[] {
    const loaded = this.#loaded
    if (!loaded) return (this.#chosen = apps)
    const changed = apps.filter(app => {
      const before = loaded.get(app.id)
      return !before || fingerprint(before) !== fingerprint(app)
    })
    this.#suspects = new Map(
      changed.flatMap(app => {
        const suspect = this.#suspects.get(app.id)
        return suspect?.fingerprint === fingerprint(app) ? [[app.id, suspect] as const] : []
      }),
    )
    this.#onTrial = this.#hasFailed
      ? this.#possibleFixes(changed, nowMs)
      : this.#next(changed, nowMs)
    const held = new Set(changed)
    for (const app of this.#onTrial) held.delete(app)
    this.#waiting = [...held]
    return (this.#chosen = apps.flatMap(app => {
      if (!held.has(app)) return [app]
      const before = loaded.get(app.id)
      return before ? [{ ...before, tasks: app.tasks }] : []
    }))
  }

  loaded(): void {
    this.#loaded = new Map(this.#chosen.map(app => [app.id, { ...app, tasks: [] }]))
    for (const { id } of this.#onTrial) this.#suspects.delete(id)
    this.#hasFailed = false
  }

  failed(nowMs: number): void {
    this.#isBroken = this.#onTrial.length === 0
    if (this.#hasFailed) {
      // A configuration without anything new has failed, too. So no app is to blame.
      this.#suspects.clear()
      if (!this.#isBroken) this.#fixesDueMs = nowMs + RETRY_MS
      return
    }
    const isRefused = this.#onTrial.length === 1
    const dueMs = isRefused ? nowMs + RETRY_MS : nowMs
    for (const app of this.#onTrial)
      this.#suspects.set(app.id, { fingerprint: fingerprint(app), dueMs, isRefused })
    this.#hasFailed = true
  }

  /** While loads fail even with no app on trial, all changes to apps that were loaded before are tried together, since one of them may be the fix. */
  #possibleFixes(changed: readonly App[], nowMs: number): readonly App[] {
    if (!this.#isBroken || nowMs < this.#fixesDueMs) return []
    return changed.filter(({ id }) => this.#loaded!.has(id))
  }

  /** The apps to try next: all changed apps that are not suspects yet, or else one suspect that is due. */
  #next(changed: readonly App[], nowMs: number): readonly App[] {
    const fresh = changed.filter(({ id }) => !this.#suspects.has(id))
    if (fresh.length > 0) return fresh
    return changed.filter(({ id }) => this.#suspects.get(id)!.dueMs <= nowMs).slice(0, 1)
  }
}
