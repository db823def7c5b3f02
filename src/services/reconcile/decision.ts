// Decisions for one app at one time, as data.

import type { App } from '../model/app.ts'
import type { Action } from '../model/deployment.ts'
import type { Failure, Instance } from '../model/instance.ts'

/** How a deployment changes the app; null if the app is only maintained. */
export type Change = Action['action'] | null

/**
 * Orders instances of an app: first those whose end makes the spread by GROUP_BY more even. Ties keep their order.
 */
export type Rank = (app: App, instances: readonly Instance[]) => readonly Instance[]

/** Inputs of a decision other than the app and its instances. All have a default. */
export interface Facts {
  /** When the deployment began: a scaling waits only for instances that were started since then. */
  readonly sinceMs?: number
  /** The definition that the deployment replaces. */
  readonly before?: App
  /** The definition that an instance was started with. Without it, instances of other versions are judged by the checks of `before`. */
  readonly definitionOf?: (instance: Instance) => App | undefined
  /** Until when the back-off holds new instances (`Backoffs.until`). */
  readonly heldUntilMs?: number
  /** Since when missing instances have looked for room (`Wanted.seeksRoomSinceMs`). */
  readonly seeksRoomSinceMs?: number
  /**
   * For how long an instance without checks has to run until it counts in an upgrade. Default 0. With a limit of failures, a version that
   * ends right after its start must not take the place of one that works.
   */
  readonly settleMs?: number
  /** `--task_launch_timeout`. */
  readonly launchTimeoutMs?: number
  readonly rank?: Rank
}

export interface Kill {
  /** The instance as it is from now on: store it, then kill its task. */
  readonly instance: Instance
  /**
   * - `asked`: somebody has set its goal to `stop`.
   * - `surplus`: there are more than the app shall have. `old`: an upgrade replaces it. `removed`: its app is removed.
   * - `unhealthy`: after failed health checks. `late`: it did not start in time.
   * - `again`: the previous kill is not confirmed.
   */
  readonly why: 'asked' | 'surplus' | 'old' | 'removed' | 'unhealthy' | 'late' | 'again'
  /** Set if the instance is to blame: it becomes the app's last failure, and is passed to `counted`. */
  readonly failure?: Failure
}

export interface Decision {
  /** Instances to place now. This number takes the place of the one decided before. */
  readonly start: number
  /** Resting instances that get a new task, each on its agent. They come in addition to `start`. */
  readonly resume: readonly Instance[]
  readonly kill: readonly Kill[]
  /** Unreachable instances that are given up, as they are from now on. */
  readonly expunge: readonly Instance[]
  /** Resting instances that are wiped, or whose app is removed. Their records are deleted, and their volumes and reservations are released. */
  readonly forget: readonly Instance[]
  readonly isDone: boolean
  /** When to decide again, even if nothing has happened by then. */
  readonly againAtMs?: number
  /** For people: what is missing until the app is as it shall be. Empty if nothing is. */
  readonly waitsFor: string
}
