// The service as its HTTP routes see it.

import type { LogThreshold } from '../../base/log.ts'
import type { AppId } from '../model/app.ts'
import type { Deployment } from '../model/deployment.ts'
import type { Instance } from '../model/instance.ts'
import type { Change, Terms } from '../tree/terms.ts'
import type { ServiceState } from './state.ts'
import type { Caretaker } from '../reconcile/reconciler.ts'
import type { Begun } from '../deployment/deployments.ts'
import type { Reply } from '../reconcile/checker.ts'
import type { ServiceEvent } from './events.ts'

export type { ServiceEvent }
import type { OfferNotes } from './offer-notes.ts'

/** Facts about this process for GET /v2/info. Flags by name, as they were given. */
export interface About {
  readonly name: string
  readonly version: string
  /** `host:port` */
  readonly leader: string
  /** Address of the dashboard of the leading master, while there is one. */
  readonly masterPage?: string | undefined
  readonly flags: Readonly<Record<string, unknown>>
}

/** The log of this process. */
export interface LogControl {
  readonly level: LogThreshold
  /** The permanent level returns after `seconds`. Without `seconds` the new level is permanent. */
  setLevel(level: LogThreshold, seconds?: number): void
}

export interface Service {
  readonly log: LogControl
  readonly books: ServiceState
  readonly caretaker: Pick<Caretaker, 'queue' | 'waitsFor' | 'sized'>
  readonly notes: Pick<OfferNotes, 'of'>
  readonly about: About
  /** Last answers to readiness checks, by instance. */
  readonly responses: ReadonlyMap<string, Reply>
  readonly nowMs: number
  /**
   * Changes the tree, and resolves when that is stored. Rejects with `Invalid` or `Locked`, and then nothing has changed. `ending`: instances to kill
   * with the change. They are not replaced if the app is scaled down.
   */
  change(
    make: (terms: Terms) => Change,
    force: boolean,
    ending?: readonly Instance[],
  ): Promise<Begun>
  /** Dry run of a change. Rejects with `Invalid`. */
  attempt(make: (terms: Terms) => Change): Promise<Change>
  /** Moves instances of an app from where too many are to where there are few. Rejects as `change` does. */
  rebalance(id: AppId, force: boolean): Promise<Begun>
  /** Cancels a deployment. With `force` it stops where it is; otherwise a new deployment rolls it back. Undefined if there is none with this id. */
  cancel(
    id: string,
    force: boolean,
  ): Promise<{ readonly deployment: Deployment; readonly begun?: Begun | undefined } | undefined>
  /** Ends these instances; others take their places. With `wipe` their volumes are destroyed as well. */
  end(instances: readonly Instance[], wipe: boolean): Promise<void>
  /** Resets the app's back-off, so that the next instance may start at once. */
  hurry(id: AppId): Promise<void>
  tell(...events: readonly ServiceEvent[]): void
  /** Calls back for each event, until the returned function is called. */
  listen(heard: (event: ServiceEvent) => void): () => void
  /** Gives the leadership up: this process ends. */
  resign(): void
}
