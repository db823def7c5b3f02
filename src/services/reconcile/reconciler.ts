// Keeps the instances of every app as its definition says. For each app that has changed, the caretaker asks the functions in upkeep/ what to do,
// and writes their decision into the books. It returns kills and events to the scheduler, which sends them once the books are stored.

import { seconds } from '../../base/duration.ts'
import { rank } from '../placement/kill-order.ts'
import type { OfferedAgents } from '../state/offered-agents.ts'
import { type App, type AppId, MAX_FAILURES } from '../model/app.ts'
import type { Deployment } from '../model/deployment.ts'
import type { Failure, Instance } from '../model/instance.ts'
import { advance, type Duty, type Progress } from './advance.ts'
import { Backoffs } from '../state/backoffs.ts'
import { decide } from './decide.ts'
import type { Decision, Kill } from './decision.ts'
import { farewell } from './orphans.ts'
import { counted } from './records.ts'
import type { Launches } from './waits.ts'
import type { ServiceState } from '../state/state.ts'
import {
  appTerminated,
  deploymentEvents,
  instanceChanged,
  type ServiceEvent,
  unhealthyKill,
} from '../state/events.ts'
import { Everywhere } from '../state/global-apps.ts'
import type { Settings } from '../state/settings.ts'

/** Instances of an app that are to be placed. */
export interface Wanted {
  readonly app: App
  readonly start: number
  readonly resume: readonly Instance[]
  readonly sinceMs: number
  /** Since when the instances wait only for a fitting offer. The time is reset after a back-off, and after a kill of an unhealthy instance. */
  readonly seeksRoomSinceMs: number
  /** End of the back-off: no instance is started before this time. */
  readonly heldUntilMs?: number
}

/** Work for the scheduler to do once the books are stored. */
export interface Errands {
  readonly kills: readonly Instance[]
  readonly events: readonly ServiceEvent[]
  /** Failed deployments, each with the app definitions to roll back to. */
  readonly failed: readonly Pick<Progress, 'deployment' | 'reason' | 'back'>[]
  /** When to call `settle` again, even if nothing has happened by then. */
  readonly againAtMs: number
}

interface Known {
  readonly app: App
  readonly change: Duty['change']
  readonly decision: Decision
}

/** A broken program usually exits within this time. */
const SETTLE_MS = seconds(10)
/** Limit of rounds in one call of `settle`. No app needs more to reach a stable state. */
const MOST_ROUNDS = 10

export class Caretaker {
  readonly queue = new Map<AppId, Wanted>()
  readonly backoffs = new Backoffs()
  readonly everywhere: Everywhere
  readonly #books: ServiceState
  readonly #settings: Settings
  readonly #changed = new Set<AppId>()
  readonly #known = new Map<AppId, Known>()
  /** Apps that are gone while tasks of theirs still run, and when to look at them again. */
  readonly #gone = new Map<AppId, number>()
  #kills: Instance[] = []
  #events: ServiceEvent[] = []
  #settledAtMs = 0

  constructor(books: ServiceState, settings: Settings, agents: OfferedAgents) {
    this.#books = books
    this.everywhere = new Everywhere(books, agents)
    this.#settings = settings
    for (const id of books.tree.apps.keys()) this.#changed.add(id)
    for (const { appId } of books.instances.values()) this.#changed.add(appId)
  }

  /** Notes that this app or one of its instances has changed. */
  changed(id: AppId): void {
    this.#changed.add(id)
  }

  /** Instances of this app have been placed. More offers may come before the next decision, and get only what is `left`. */
  placed(id: AppId, left: Launches): void {
    this.#changed.add(id)
    const wanted = this.queue.get(id)
    if (left.start + left.resume.length === 0) this.queue.delete(id)
    else if (wanted) this.queue.set(id, { ...wanted, ...left })
  }

  /** Records a failure, and counts it against the deployment that is to blame. */
  blame(failure: Failure): void {
    this.#books.failed(failure)
    for (const deployment of this.#books.deployments.values())
      this.#books.putDeployment(counted(deployment, failure))
  }

  /** Reason why the app is not yet as it shall be; empty if it is. */
  waitsFor(id: AppId): string {
    return this.#known.get(id)?.decision.waitsFor ?? ''
  }

  /** The app with the number of instances that it is to have now. */
  sized(app: App): App {
    return this.everywhere.sized(app, this.#settledAtMs)
  }

  settle(nowMs: number): Errands {
    // The machine's clock was set back, so that the times at which something is due mean nothing any more.
    if (nowMs < this.#settledAtMs) for (const id of this.#known.keys()) this.#changed.add(id)
    this.#settledAtMs = nowMs
    const failed: Errands['failed'][number][] = []
    let againAtMs = Infinity
    for (let round = 0; round < MOST_ROUNDS; round++) {
      for (const [id, { decision }] of this.#known)
        if (nowMs >= (decision.againAtMs ?? Infinity)) this.#changed.add(id)
      for (const [id, atMs] of this.#gone) if (nowMs >= atMs) this.#changed.add(id)
      const changed = new Set(this.#changed)
      this.#changed.clear()
      againAtMs = Infinity
      const deployed = new Set<AppId>()
      for (const deployment of [...this.#books.deployments.values()]) {
        const progress = advance(
          deployment,
          duty => this.#decided(duty, changed, nowMs),
          nowMs,
          this.#settings.limits,
        )
        for (const id of Object.keys(deployment.after)) {
          deployed.add(id)
          if (!progress.decisions.has(id)) this.#leave(id)
        }
        againAtMs = Math.min(againAtMs, progress.againAtMs ?? Infinity)
        if (progress.state === 'failed') failed.push(progress)
        this.#progressed(deployment, progress)
      }
      for (const id of changed) {
        const app = this.#books.tree.apps.get(id)
        if (deployed.has(id)) continue
        if (app) this.#decided({ app, change: null, facts: {} }, changed, nowMs)
        else this.#clear(id, nowMs)
      }
      if (this.#changed.size === 0) break
    }
    for (const { decision } of this.#known.values())
      againAtMs = Math.min(againAtMs, decision.againAtMs ?? Infinity)
    for (const atMs of this.#gone.values()) againAtMs = Math.min(againAtMs, atMs)
    const errands = { kills: this.#kills, events: this.#events, failed, againAtMs }
    this.#kills = []
    this.#events = []
    return errands
  }

  /** Nothing is to be done for an app: it is new, and its step has not come, or it is gone. */
  #leave(id: AppId): void {
    this.#known.delete(id)
    this.#gone.delete(id)
    this.queue.delete(id)
  }

  /** Returns the last decision if nothing has changed since. Otherwise a new decision is made and carried out at once. */
  #decided({ change, facts, ...duty }: Duty, changed: Set<AppId>, nowMs: number): Decision {
    const app = this.everywhere.sized(duty.app, nowMs)
    const known = this.#known.get(app.id)
    if (known && known.app === app && known.change === change && !changed.has(app.id))
      return known.decision
    changed.delete(app.id)
    const heldUntilMs = this.backoffs.until(app, nowMs)
    const seeksRoomSinceMs = heldUntilMs ?? this.queue.get(app.id)?.seeksRoomSinceMs ?? nowMs
    const decision = decide(app, this.#books.instancesOf(app.id).values(), change, nowMs, {
      ...facts,
      definitionOf: instance => this.#books.definitionOf(instance),
      launchTimeoutMs: this.#settings.launchTimeoutMs,
      rank,
      seeksRoomSinceMs,
      settleMs: this.#isLimited(app) ? SETTLE_MS : 0,
      ...(heldUntilMs !== undefined && { heldUntilMs }),
    })
    this.#gone.delete(app.id)
    this.#known.set(app.id, { app, change, decision })
    this.#want(app, decision, heldUntilMs, nowMs)
    for (const kill of decision.kill) this.#kill(kill)
    for (const instance of decision.expunge) this.#put(instance)
    for (const instance of decision.forget) {
      this.#books.remove(instance)
      this.#changed.add(app.id)
    }
    return decision
  }

  /** Whether a deployment of this app gives up after some failures. */
  #isLimited(app: App): boolean {
    return (
      this.#settings.limits.maxFailures !== undefined || Object.hasOwn(app.labels, MAX_FAILURES)
    )
  }

  #want(
    app: App,
    { start, resume, kill }: Decision,
    heldUntilMs: number | undefined,
    nowMs: number,
  ): void {
    if (start + resume.length === 0) {
      this.queue.delete(app.id)
      return
    }
    const before = this.queue.get(app.id)
    const sinceMs = before?.sinceMs ?? nowMs
    const goesOn = before && !kill.some(({ why }) => why === 'unhealthy')
    const seeksRoomSinceMs = heldUntilMs ?? (goesOn ? before.seeksRoomSinceMs : nowMs)
    const held = heldUntilMs === undefined ? {} : { heldUntilMs }
    this.queue.set(app.id, { app, start, resume, sinceMs, seeksRoomSinceMs, ...held })
  }

  #put(instance: Instance): void {
    this.#books.put(instance)
    this.#changed.add(instance.appId)
  }

  #kill({ instance, why, failure }: Kill): void {
    this.#put(instance)
    this.#kills.push(instance)
    if (failure) this.blame(failure)
    if (why === 'unhealthy') this.#events.push(unhealthyKill(instance, failure?.message ?? ''))
  }

  #progressed(before: Deployment, { deployment, state, reason }: Progress): void {
    if (deployment.currentStep > before.currentStep)
      this.#events.push(...deploymentEvents(before, 'step_success'))
    if (state === 'running') {
      // Failures may have been counted since `before` was read.
      const now = this.#books.deployments.get(deployment.id) ?? before
      const { currentStep } = deployment
      if (now.currentStep !== currentStep) this.#books.putDeployment({ ...now, currentStep })
      return
    }
    this.#books.removeDeployment(deployment.id)
    if (state === 'failed') {
      this.#events.push(...deploymentEvents(deployment, 'step_failure'))
      this.#events.push(...deploymentEvents(deployment, 'failed', reason))
    } else this.#events.push(...deploymentEvents(deployment, 'success'))
    for (const [id, app] of Object.entries(deployment.after)) {
      this.#changed.add(id)
      if (app === null && state === 'done') this.#events.push(appTerminated(id))
    }
  }

  /** Ends instances whose app is gone, because the deployment that removed it was stopped half way. */
  #clear(id: AppId, nowMs: number): void {
    this.#leave(id)
    this.backoffs.reset(id)
    const { put, kill, forget, againAtMs } = farewell(this.#books.instancesOf(id).values(), nowMs)
    if (againAtMs !== Infinity) this.#gone.set(id, againAtMs)
    for (const instance of forget) this.#books.remove(instance)
    for (const instance of put) {
      this.#books.put(instance)
      this.#events.push(instanceChanged(instance))
    }
    this.#kills.push(...kill)
  }
}
