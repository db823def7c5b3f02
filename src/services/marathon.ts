// The scheduler of long-running services: Marathon's API, its behaviour, and state that survives this process.

import type { Timer } from '../actors/clock.ts'
import { addressOf } from '../actors/pid.ts'
import { type Deferred, deferred } from '../base/deferred.ts'
import type { Store } from '../failover/store.ts'
import {
  type FrameworkDescription,
  isTerminal,
  type Offer,
  Scheduler,
  type TaskStatus,
} from '../framework/framework.ts'
import type { FailureEvent } from '../framework/scheduler.ts'
import type { MasterInfo } from '../messages/agent.ts'
import type { AgentID, ExecutorID, FrameworkID } from '../messages/ids.ts'
import { installRoutes } from './api/routes.ts'
import { Invalid } from './definition/invalid.ts'
import { Appetite } from './placement/demand.ts'
import { ServiceState } from './state/state.ts'
import { Caretaker, type Errands } from './reconcile/reconciler.ts'
import { Changes } from './deployment/deployments.ts'
import { failedChecks } from './state/check-events.ts'
import { type Ask, Checker } from './reconcile/checker.ts'
import { Desk } from './engine/desk.ts'
import { healthChanged, instanceChanged, statusUpdate } from './state/events.ts'
import { killPolicy } from './reconcile/kill-policy.ts'
import { Listeners } from './engine/listeners.ts'
import { logControl } from './state/log-control.ts'
import { isKillUnheard, stillWanted } from './engine/orders.ts'
import { Pace } from './reconcile/pace.ts'
import { Placements } from './placement/offers.ts'
import { Reviver } from './engine/reviver.ts'
import type { About } from './state/context.ts'
import { AGENTS_BACK_MS, FIRST_RECONCILIATION_MS, type Settings } from './state/settings.ts'
import { instanceOfTask } from './model/ids.ts'
import { OfferedAgents } from './state/offered-agents.ts'
import { type App, agentChecks } from './model/app.ts'
import type { Instance } from './model/instance.ts'
import { checked } from './model/health.ts'
import { heard } from './reconcile/status.ts'

/** Minimum delay of the upkeep timer, so that deadlines close to each other are handled in one round. */
const LEAST_PAUSE_MS = 100
/** Timeout of the wait for offers. The master makes offers each second, if it has any. */
const OFFERS_MS = 5_000

export interface MarathonOptions {
  readonly store: Store
  readonly master: string
  readonly framework: Omit<FrameworkDescription, 'id' | 'roles' | 'role' | 'checkpoint'>
  readonly settings: Settings
  readonly about: Omit<About, 'leader'>
  /** Sends the requests of checks that agents cannot do. */
  readonly ask: Ask
  /** Asks the master at this URL for an upper bound of the number of agents; undefined if it does not say. */
  readonly countAgents?: (masterPage: string) => Promise<number | undefined>
  /** Ends this process, so that another one leads. */
  readonly resign: () => void
}

export class Marathon extends Scheduler {
  override readonly idPrefix = 'marathon'
  override readonly failureEnds = 'process'
  readonly books: ServiceState
  readonly caretaker: Caretaker
  readonly settings: Settings
  readonly #options: MarathonOptions
  readonly #changes: Changes
  readonly #checker: Checker
  readonly #agents: OfferedAgents
  #placements!: Placements
  #round: Deferred<void> | undefined
  readonly #pace = new Pace()
  #again: Timer | undefined
  /** Resolved when the next offers arrive. */
  #offered: Deferred<void> | undefined
  readonly #appetite = new Appetite()
  readonly #reviver = new Reviver({
    now: () => this.clock.now(),
    delay: (ms, run) => this.delay(ms, run),
    offers: () => this.#agents.size,
    ...{ revive: () => this.revive(), suppress: () => this.suppress() },
  })
  readonly #listeners = new Listeners(() => this.clock.wall())

  constructor(options: MarathonOptions) {
    const { store, master, framework, settings, ask } = options
    const books = new ServiceState(store.tables)
    const { frameworkId } = books
    super({
      master,
      framework: {
        ...framework,
        roles: [settings.role],
        checkpoint: true,
        capabilities: [
          { type: 'PARTITION_AWARE' },
          { type: 'TASK_KILLING_STATE' },
          { type: 'GPU_RESOURCES' },
        ],
        ...(frameworkId !== undefined && { id: { value: frameworkId } }),
      },
    })
    this.#options = options
    this.books = books
    this.settings = settings
    this.#agents = new OfferedAgents(settings.declineMs)
    this.caretaker = new Caretaker(books, settings, this.#agents)
    this.#changes = new Changes(books, settings)
    this.#checker = new Checker({
      ask,
      find: id => this.#find(id),
      delay: (ms, run) => this.delay(ms, run),
      resume: promise => this.resume(promise),
      healthy: (instance, index, result) => {
        const now = this.#find(instance.id)
        if (!now) return
        const after = checked(now.app, now.instance, index, result, this.clock.wall())
        this.#know(now.instance, after)
      },
      ready: ({ id }) => {
        const now = this.books.instances.get(id)
        if (now) this.#know(now, { ...now, isReady: true })
      },
    })
  }

  protected override async initialize(): Promise<void> {
    await super.initialize()
    this.#placements = new Placements(this.books, this.settings, this.random, this.#agents)
    const { books, caretaker } = this
    const desk = new Desk({
      ...{ books, caretaker },
      ...{ changes: this.#changes, placements: this.#placements, listeners: this.#listeners },
      log: logControl(this.log, (ms, then) => this.delay(ms, then)),
      responses: this.#checker.responses,
      nowMs: () => this.clock.wall(),
      uuid: () => this.random.uuid(),
      about: () => this.#about(),
      settle: () => this.settle(),
      countAgents: () => this.#countAgents(),
      seeAgents: () => this.#seeAgents(),
      resign: this.#options.resign,
    })
    installRoutes(desk, {
      route: (...route) => this.route(...route),
      open: closed => this.stream({ onClosed: closed }),
    })
    for (const { id } of this.books.instances.values()) this.#watch(id)
    this.#reconcileIn(FIRST_RECONCILIATION_MS)
    void this.settle()
  }

  #about(): About {
    const { masterPage } = this
    return { ...this.#options.about, leader: addressOf(this.self), masterPage }
  }

  async #countAgents(): Promise<number | undefined> {
    const { masterPage: page } = this
    const count = page === undefined ? undefined : this.#options.countAgents?.(page)
    return count && this.resume(count.catch(() => undefined))
  }

  /** Revives offers and waits for them, to learn which resources the agents have free. */
  async #seeAgents(): Promise<void> {
    const offered = deferred()
    this.#offered = offered
    this.#reviver.forget()
    this.revive()
    this.delay(OFFERS_MS, () => offered.resolve())
    await this.resume(offered.promise)
    this.#offered = undefined
  }

  // From the master

  protected override async subscribed({ value }: FrameworkID, _: MasterInfo | undefined) {
    const isFirst = this.books.frameworkId === undefined
    const eventType = `scheduler_${isFirst ? 'registered' : 'reregistered'}_event`
    this.#listeners.tell({ eventType, frameworkId: value, master: this.masterPage })
    this.books.frameworkId = value
    this.#appetite.forget()
    this.#reviver.forget()
    this.#killAgain()
    this.delay(AGENTS_BACK_MS, () => this.#killAgain())
    await this.settle()
  }

  /** A kill may have been lost with the master that was to pass it on. */
  #killAgain(): void {
    for (const it of this.books.instances.values())
      if (isKillUnheard(it)) this.kill({ value: it.taskId }, { value: it.agentId })
  }

  protected override disconnected(): void {
    this.#listeners.tell({ eventType: 'scheduler_disconnected_event' })
  }

  protected override message(agent: AgentID, executor: ExecutorID, data: Uint8Array): void {
    this.#listeners.tell({
      eventType: 'framework_message_event',
      slaveId: agent.value,
      executorId: executor.value,
      message: Buffer.from(data).toString('base64'),
    })
  }

  protected override async error(message: string): Promise<void> {
    this.log.error({ reason: message }, 'the master refuses this framework')
    if (!message.includes('removed')) return
    // The master has killed all tasks of a framework that was away for too long. The next process begins as a new one.
    this.books.frameworkId = undefined
    for (const instance of this.books.instances.values()) this.books.remove(instance)
    await this.resume(this.#options.store.commit(this.books.takeChanges()))
  }

  protected override async offers(offers: readonly Offer[]): Promise<void> {
    const nowMs = this.clock.wall()
    const spaces = this.#agents.offered(offers, nowMs)
    this.#offered?.resolve()
    if (this.#lookEverywhere()) await this.settle()
    const { uses, left, isCut } = this.#placements.place(spaces, this.caretaker.queue, nowMs)
    for (const [id, wanted] of left) this.caretaker.placed(id, wanted)
    // Decline at once: an app that is added during the write below revives offers, and a later decline would undo that revive.
    for (const { offer, operations } of uses)
      if (operations.length === 0)
        this.decline(offer, { refuse_seconds: this.settings.declineMs / 1000 })
    const launches = uses.filter(({ operations }) => operations.length > 0)
    if (launches.length === 0) return
    // Instances are stored before they are launched, so that the next leader knows of each task that may run.
    await this.settle()
    for (const { offer, operations } of launches)
      this.accept(offer, stillWanted(operations, this.books.instances), { refuse_seconds: 0 })
    if (isCut && this.caretaker.queue.size > 0) this.#reviver.ask()
  }

  protected override failure({ agent_id, executor_id }: FailureEvent): void {
    if (!agent_id || executor_id) return
    this.#agents.lost(agent_id.value)
    this.caretaker.everywhere.lost(agent_id.value)
    if (this.#lookEverywhere()) void this.settle()
  }

  /** Agents have come or gone, which changes how many instances some apps have. False if there are no such apps. */
  #lookEverywhere(): boolean {
    const { ids } = this.caretaker.everywhere
    for (const id of ids) this.caretaker.changed(id)
    return ids.length > 0
  }

  protected override async update(status: TaskStatus): Promise<void> {
    const { task_id, agent_id, state, message = '' } = status
    const id = instanceOfTask(task_id.value)
    const instance = id === undefined ? undefined : this.books.instances.get(id)
    if (!instance) {
      const isOver = isTerminal(state) || state === 'TASK_UNREACHABLE' || state === 'TASK_UNKNOWN'
      if (!isOver) this.kill(task_id, agent_id)
      this.#listeners.tell({
        eventType: 'unknown_instance_terminated_event',
        instanceId: id ?? task_id.value,
      })
      return
    }
    const nowMs = this.clock.wall()
    const app = this.books.definitionOf(instance)
    const checks = app ? agentChecks(app) : []
    const { instance: next, kill, failure, delay } = heard(instance, status, nowMs, checks)
    if (next) this.books.put(next)
    else this.books.remove(instance)
    if (failure) this.caretaker.blame(failure)
    if (app && delay === 'grow') this.caretaker.backoffs.failed(app, nowMs, instance.version)
    if (delay === 'reset') this.caretaker.backoffs.reset(instance.appId)
    this.caretaker.changed(instance.appId)
    await this.settle()
    if (kill) this.kill(task_id, agent_id)
    if (next) this.#watch(next.id)
    const shown = next ?? { ...instance, state }
    this.#listeners.tell(statusUpdate(shown, message), instanceChanged(shown))
    this.#tellHealth(app, instance, shown)
  }

  #tellHealth(app: App | undefined, before: Instance, after: Instance): void {
    const { health } = after
    if (app) this.#listeners.tell(...failedChecks(app, before, after))
    const wasAlive = before.health.every(result => result?.alive)
    const isAlive = health.every(result => result?.alive)
    if (health.length > 0 && (wasAlive !== isAlive || before.health.length === 0))
      this.#listeners.tell(...healthChanged({ ...before, health }, isAlive))
  }

  #find(id: string) {
    const instance = this.books.instances.get(id)
    const app = instance && this.books.definitionOf(instance)
    return app && { instance, app }
  }

  #watch(id: string): void {
    const found = this.#find(id)
    if (found) this.#checker.watch(found.instance, found.app)
  }

  /** Records the result of a health or readiness check that the leader did itself. */
  #know(before: Instance, after: Instance): void {
    this.books.put(after)
    this.caretaker.changed(after.appId)
    void this.settle()
    this.#tellHealth(this.books.definitionOf(before), before, after)
  }

  #reconcileIn(ms: number): void {
    this.delay(ms, () => {
      const known = [...this.books.instances.values()].filter(({ goal }) => goal !== 'rest')
      const tasks = known.map(({ taskId, agentId }) => ({
        task_id: { value: taskId },
        agent_id: { value: agentId },
      }))
      if (tasks.length > 0) this.reconcile(tasks)
      // Without a list, the master reports all tasks, including those that are not in the books.
      this.reconcile()
      this.#reconcileIn(this.settings.reconciliationMs)
    })
  }

  // Upkeep

  /**
   * Decides what follows from all changes so far, stores it, and does it. Changes that wait in the mailbox are served first, so that many of
   * them cost one decision and one write. With thousands of instances a round waits a little for more changes.
   */
  settle(): Promise<void> {
    if (!this.#round) {
      const round = deferred()
      this.#round = round
      const restMs = this.#pace.restMs(this.clock.now())
      if (restMs > 0) this.delay(restMs, () => this.#settle(round))
      else this.dispatch(() => this.#settle(round))
    }
    return this.#round.promise
  }

  async #settle(round: Deferred<void>): Promise<void> {
    this.#round = undefined
    const fromMs = this.clock.now()
    const errands = this.caretaker.settle(this.clock.wall())
    this.#pace.took(fromMs, this.clock.now())
    for (const failed of errands.failed) this.#giveUp(failed)
    this.#again?.cancel()
    if (errands.againAtMs !== Infinity) {
      const ms = Math.max(LEAST_PAUSE_MS, errands.againAtMs - this.clock.wall())
      this.#again = this.delay(ms, () => this.settle())
    }
    await this.resume(this.#options.store.commit(this.books.takeChanges()))
    for (const instance of errands.kills) {
      const policy = killPolicy(this.books, instance, this.settings.defaults)
      this.kill({ value: instance.taskId }, { value: instance.agentId }, policy)
    }
    this.#listeners.tell(...errands.events)
    round.resolve()
    this.#ask()
  }

  /** Rolls a failed deployment back. If that is not possible, its apps stay as they are, as after a deployment that was stopped. */
  #giveUp(failed: Errands['failed'][number]): void {
    const { id, after } = failed.deployment
    let apps: readonly string[] = Object.keys(after)
    try {
      const rollbackOf = failed.reason ?? 'failed'
      const terms = { nowMs: this.clock.wall(), id: this.random.uuid(), rollbackOf }
      const begun = this.#changes.giveUp(failed, terms)
      this.#listeners.tell(...begun.events)
      apps = begun.apps
    } catch (error) {
      if (!(error instanceof Invalid)) throw error
      const fields = { deployment: id, apps, reason: error.message, details: error.details }
      this.log.error(fields, 'a failed deployment cannot be rolled back; change its apps by hand')
    }
    for (const app of apps) this.caretaker.changed(app)
    void this.settle()
  }

  /** Revives offers when more instances are to be placed, and suppresses offers when none are needed. */
  #ask(): void {
    if (!this.isSubscribed) return
    const { size } = this.books.abandoned
    const { queue, everywhere } = this.caretaker
    const isWatching = everywhere.ids.length > 0 || this.#offered !== undefined
    this.#reviver.follow(this.#appetite.look(queue, size, this.clock.wall(), isWatching))
  }
}
