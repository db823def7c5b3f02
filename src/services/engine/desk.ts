// Carries out the requests of users: the service as its HTTP routes see it.

import type { AppId } from '../model/app.ts'
import type { Instance } from '../model/instance.ts'
import type { Change, Terms } from '../tree/terms.ts'
import type { ServiceState } from '../state/state.ts'
import type { Caretaker } from '../reconcile/reconciler.ts'
import type { Begun, Changes, ChangeTerms } from '../deployment/deployments.ts'
import type { Reply } from '../reconcile/checker.ts'
import type { Listeners } from './listeners.ts'
import type { OfferNotes } from '../state/offer-notes.ts'
import type { Placements } from '../placement/offers.ts'
import type { About, LogControl, Service, ServiceEvent } from '../state/context.ts'

/** Parts of the scheduler that the desk uses. */
export interface DeskHost {
  readonly books: ServiceState
  readonly caretaker: Caretaker
  readonly changes: Changes
  readonly placements: Placements
  readonly listeners: Listeners
  readonly log: LogControl
  readonly responses: ReadonlyMap<string, Reply>
  readonly nowMs: () => number
  readonly uuid: () => string
  readonly about: () => About
  /** Stores all changes so far, and acts on them. */
  readonly settle: () => Promise<void>
  /** Upper bound of the number of agents; undefined if it is unknown. */
  readonly countAgents: () => Promise<number | undefined>
  /** Resolves when all agents with free resources have been offered. */
  readonly seeAgents: () => Promise<void>
  readonly resign: () => void
}

export class Desk implements Service {
  readonly #host: DeskHost

  constructor(host: DeskHost) {
    this.#host = host
  }

  get books(): ServiceState {
    return this.#host.books
  }

  get caretaker(): Caretaker {
    return this.#host.caretaker
  }

  get notes(): OfferNotes {
    return this.#host.placements.notes
  }

  get responses(): ReadonlyMap<string, Reply> {
    return this.#host.responses
  }

  get log(): LogControl {
    return this.#host.log
  }

  get about(): About {
    return this.#host.about()
  }

  get nowMs(): number {
    return this.#host.nowMs()
  }

  resign(): void {
    this.#host.resign()
  }

  listen(heard: (event: ServiceEvent) => void): () => void {
    return this.#host.listeners.add(heard)
  }

  tell(...events: readonly ServiceEvent[]): void {
    this.#host.listeners.tell(...events)
  }

  async change(
    make: (terms: Terms) => Change,
    force: boolean,
    ending: readonly Instance[] = [],
  ): Promise<Begun> {
    let made = make(this.#terms())
    // The change is made again after the `await`, since the tree may have changed meanwhile.
    if (made.needsAgents) made = make(await this.#termsWithAgents())
    const begun = this.#host.changes.begin(made, { ...this.#now(), force })
    await this.end(ending, false, begun.apps)
    this.tell(...begun.events)
    return begun
  }

  async attempt(make: (terms: Terms) => Change): Promise<Change> {
    const made = make(this.#terms())
    return made.needsAgents ? make(await this.#termsWithAgents()) : made
  }

  async rebalance(id: AppId, force: boolean): Promise<Begun> {
    const { books, placements, changes, seeAgents } = this.#host
    await seeAgents()
    const app = books.tree.apps.get(id)
    const moving = app ? placements.misplaced(app, this.nowMs) : []
    const begun = changes.move(id, moving, { ...this.#now(), force })
    await this.end([], false, begun.apps)
    this.tell(...begun.events)
    return begun
  }

  async cancel(id: string, force: boolean) {
    const { books, changes } = this.#host
    const deployment = books.deployments.get(id)
    if (!deployment) return undefined
    const begun = force ? undefined : changes.rollBack(deployment, this.#now())
    const events = begun?.events ?? changes.stop(deployment)
    await this.end([], false, Object.keys({ ...deployment.before, ...deployment.after }))
    this.tell(...events)
    return { deployment, begun }
  }

  async end(
    instances: readonly Instance[],
    wipe: boolean,
    changed: readonly AppId[] = [],
  ): Promise<void> {
    const { books, caretaker, settle } = this.#host
    for (const id of changed) caretaker.changed(id)
    for (const { id } of instances) {
      // An instance that was chosen before an `await` may have changed or ended since.
      const instance = books.instances.get(id)
      if (!instance) continue
      books.put({ ...instance, goal: 'stop', ...(wipe && { wipe: true }) })
      caretaker.changed(instance.appId)
    }
    await settle()
  }

  async hurry(id: AppId): Promise<void> {
    this.caretaker.backoffs.reset(id)
    await this.end([], false, [id])
  }

  #terms(): Terms {
    return this.#host.changes.terms(this.nowMs)
  }

  async #termsWithAgents(): Promise<Terms> {
    const count = await this.#host.countAgents()
    // Without any agents there is nothing to be learned from their number.
    return { ...this.#terms(), agents: count || Number.POSITIVE_INFINITY }
  }

  #now(): Omit<ChangeTerms, 'force'> {
    return { nowMs: this.nowMs, id: this.#host.uuid() }
  }
}
