// Decides which framework is offered which resources. Pure: the master reports every change, and
// requests grants.
//
// Mesos scans all agents once a second, so free resources stay unused for half a second on average.
// Here each change marks its agent, and the next `allocate`, in the same turn of the event loop,
// visits only the marked agents.

import type { Quantities } from '../../resources/quantities.ts'
import { Resources } from '../../resources/resources.ts'
import { topOf } from './accounts.ts'
import { AgentSlot } from './agent-slot.ts'
import { Allocation } from './allocation.ts'
import { Books } from './books.ts'
import type { AgentTraits } from './constraints/agent-constraints.ts'
import { Expiries } from './expiries.ts'
import { FrameworkSlot } from './framework-slot.ts'
import { awaitsLoans } from './portions.ts'
import { forgottenOffers, loansToCall, TIMEOUT_MS } from './reclaims.ts'
import { refusedUntilMs, type Return } from './refusals.ts'
import { ShareCalls } from './share-calls.ts'
import { Retries } from './retries.ts'
import type { Seat } from './role-shares.ts'
import type {
  Against,
  AllocatorOptions,
  FrameworkTerms,
  Grant,
  Question,
  Quota,
  Reclaim,
} from './terms.ts'
import { type Explanation, explain, why } from './why.ts'

/** Interval between checks for unanswered offers, in ms. */
const POLL_MS = 5_000

/** After an offer is rescinded for a role below its share, the framework that held it is not offered those resources for this time, in ms. */
const CALLED_MS = 5_000

export class Allocator {
  readonly #b: Books
  /** Frameworks that may want any agent now, whether it has changed or not. */
  readonly #newcomers = new Set<FrameworkSlot>()
  readonly #expiries = new Expiries(() => this.#refusals())
  readonly #retries = new Retries()
  readonly #calls: ShareCalls

  /** Earliest time of the next check for unanswered offers, in ms. */
  #nextLookMs = 0

  constructor(options: AllocatorOptions) {
    this.#b = new Books(options)
    this.#calls = new ShareCalls(this.#b)
  }

  /** Adds an agent. Resources that are in use there already are reported with `adopt`. */
  addAgent(id: string, total: Resources, traits: AgentTraits): void {
    this.removeAgent(id)
    const agent = new AgentSlot(id, total, traits)
    this.#b.agents.set(id, agent)
    this.#b.setTotal(agent, undefined, total)
  }

  /** Removes an agent and its allocations. */
  removeAgent(id: string): void {
    const agent = this.#b.agents.get(id)
    if (!agent) return
    for (const holding of [...agent.holdings]) {
      for (const column of ['offered', 'used'] as const) {
        this.#b.book(agent, holding, column, holding[column], -1)
      }
      this.#leaveIfIdle(holding)
    }
    this.#b.setTotal(agent, agent.total, undefined)
    this.#b.forget(agent)
    this.#calls.forget(agent)
    for (const framework of this.#b.frameworks.values()) framework.refusals.forgetAgent(id)
  }

  /**
   * Updates an agent's resources or attributes. Clears its refusals, since frameworks may want it
   * now.
   */
  updateAgent(id: string, total: Resources, traits: AgentTraits): void {
    const agent = this.#b.agents.get(id)
    if (!agent) return
    agent.traits = traits
    if (!total.equals(agent.total)) this.#b.setTotal(agent, agent.total, total)
    for (const framework of this.#b.frameworks.values()) framework.refusals.forgetAgent(id)
    this.#b.changed.add(agent)
  }

  /** An inactive agent is not offered. `why` is shown to users. */
  setAgentActive(id: string, active: boolean, why = 'the agent is not connected'): void {
    const agent = this.#b.agents.get(id)
    if (!agent) return
    agent.withheld = active ? undefined : why
    this.#b.changed.add(agent)
  }

  addFramework(id: string, terms: FrameworkTerms, active: boolean): void {
    const framework = new FrameworkSlot(id, terms, active)
    this.#b.frameworks.set(id, framework)
    this.#b.count(terms, 1)
    this.#seat(framework)
    if (active) this.#welcome(framework)
  }

  /** Removes a framework. All its resources must have been recovered before. */
  removeFramework(id: string): void {
    const framework = this.#b.frameworks.get(id)
    if (!framework) return
    this.#b.frameworks.delete(id)
    this.#newcomers.delete(framework)
    this.#b.count(framework.terms, -1)
    for (const role of this.#b.shares.roles) this.#b.shares.leave(role, id)
  }

  updateFramework(id: string, terms: FrameworkTerms): void {
    const framework = this.#b.frameworks.get(id)
    if (!framework) return
    const before = framework.terms
    this.#b.count(before, -1)
    this.#b.count(terms, 1)
    framework.terms = terms
    const wanted = [...framework.suppressed].filter(role => !terms.suppressed.has(role))
    if (wanted.length > 0) framework.refusals.forgetRoles(new Set(wanted))
    framework.suppressed = new Set(terms.suppressed)
    this.#seat(framework)
    for (const role of before.roles) {
      if (terms.roles.has(role)) continue
      this.#b.shares.setActive(role, id, false)
      this.#leaveIfIdle({ role, frameworkId: id })
    }
    this.#welcome(framework)
  }

  setFrameworkActive(id: string, active: boolean): void {
    const framework = this.#b.frameworks.get(id)
    if (!framework) return
    framework.active = active
    // A scheduler that reconnects may want resources that its predecessor refused.
    framework.refusals.clear()
    this.#seat(framework)
    if (active) this.#welcome(framework)
  }

  /** Counts resources that a framework uses already, for tasks and executors of an agent that came back. */
  adopt(frameworkId: string, agentId: string, role: string, resources: Resources): void {
    const agent = this.#b.agents.get(agentId)
    if (!agent) return
    const framework = this.#b.frameworks.get(frameworkId)
    this.#b.shares.enter(role, frameworkId, framework?.isServed(role) ?? false)
    this.#b.book(agent, { frameworkId, role }, 'used', resources, 1)
    this.#b.changed.add(agent)
  }

  /** Marks offered resources as used. */
  used(frameworkId: string, agentId: string, role: string, resources: Resources): void {
    const agent = this.#b.agents.get(agentId)
    if (!agent || resources.isEmpty) return
    this.#b.use(agent, { frameworkId, role }, resources)
    const framework = this.#b.frameworks.get(frameworkId)
    if (framework) framework.need = resources.scalars()
  }

  /** Releases the resources of a terminated task or executor. */
  ended(frameworkId: string, agentId: string, role: string, resources: Resources): void {
    this.#b.frameworks.get(frameworkId)?.sawTask(resources.scalars())
    const agent = this.#b.agents.get(agentId)
    if (agent) this.#calls.ended(agent)
    this.#takeBack({ frameworkId, role }, agentId, 'used', resources)
  }

  /**
   * Recovers offered resources. `returned`: the framework declined them, and is not offered them
   * for a while.
   */
  recover(
    frameworkId: string,
    agentId: string,
    role: string,
    resources: Resources,
    returned?: Return,
  ): void {
    const seat = { frameworkId, role }
    const holding = this.#b.agents.get(agentId)?.holding(seat)
    const sinceMs = holding?.offered.isEmpty === false ? holding.offeredSinceMs : undefined
    const isCalled = holding?.isCalled ?? false
    this.#takeBack(seat, agentId, 'offered', resources)
    const framework = this.#b.frameworks.get(frameworkId)
    if (!framework) return
    const nowMs = this.#b.now()
    if (returned) {
      const { used = false } = returned
      const isOwed = !used && awaitsLoans(this.#b, framework, role, resources)
      framework.sawAnswer(resources, used, isOwed)
    }
    // The offer was rescinded unanswered. Without a refusal the same framework could immediately be
    // offered it again.
    else if (!isCalled && (sinceMs === undefined || nowMs - sinceMs < TIMEOUT_MS)) return
    const untilMs = returned
      ? refusedUntilMs(returned, nowMs, this.#b.options.shortestRefusalMs)
      : nowMs + (isCalled ? CALLED_MS : TIMEOUT_MS)
    if (untilMs === undefined || resources.isEmpty || !this.#b.agents.has(agentId)) return
    const refusal = { role, resources, untilMs, isForgotten: !returned }
    if (framework.refusals.add(agentId, refusal, nowMs)) {
      this.#expiries.add(untilMs, agentId)
    }
    const top = topOf(role)
    if (this.#b.headroom.sum.size > 0 && this.#b.accounts.unmet(top)) this.#retries.add(top)
  }

  /** Stops offers for these roles, or for all roles of the framework if none is named. */
  suppress(frameworkId: string, roles: readonly string[]): void {
    const framework = this.#b.frameworks.get(frameworkId)
    if (!framework) return
    for (const role of roles.length > 0 ? roles : framework.terms.roles)
      framework.suppressed.add(role)
    this.#seat(framework)
  }

  /** Resumes offers for these roles, or for all roles if none is named, and forgets their refusals. */
  revive(frameworkId: string, roles: readonly string[]): void {
    const framework = this.#b.frameworks.get(frameworkId)
    if (!framework) return
    const revived = new Set(roles.length > 0 ? roles : framework.terms.roles)
    const isAwake = ![...revived].some(role => framework.suppressed.has(role))
    for (const role of revived) framework.suppressed.delete(role)
    framework.refusals.forgetRoles(revived)
    this.#seat(framework)
    this.#welcome(framework, isAwake)
  }

  /** Sets the guarantees and limits of a top-level role; undefined: the role has no quota. */
  setQuota(role: string, quota: Quota | undefined): void {
    this.#b.accounts.setQuota(role, quota)
    // A framework whose last offer was too small was owed nothing without a guarantee. The new quota may change that.
    this.#b.shares.someOf(role, ({ frameworkId }) => {
      const framework = this.#b.frameworks.get(frameworkId)!
      framework.wants ||= framework.isHungry
      return false
    })
    for (const agent of this.#b.agents.values()) this.#b.changed.add(agent)
  }

  /**
   * Sets whether a new master still misses many of the agents it expects. Their tasks count for quota, so until they are back, roles with limits get
   * nothing more, and no lent resources are reclaimed.
   */
  setIncomplete(isIncomplete: boolean): void {
    this.#b.accounts.isIncomplete = isIncomplete
    if (!isIncomplete) for (const top of [...this.#b.limited]) this.#relax(top)
  }

  /** Sets a role's weight among its siblings; undefined restores the initial weight. */
  setWeight(role: string, weight: number | undefined): void {
    this.#b.shares.setWeight(role, weight)
  }

  /** Resources that are used by tasks and executors of a role and all roles below it, or reserved for these roles. Offers do not count. */
  consumed(role: string): Quantities {
    return this.#b.accounts.consumed(role)
  }

  /** Converts resources of an agent, for example by reserving them. They are free, or in an offer that `holder` has. */
  convert(agentId: string, from: Resources, to: Resources, holder?: Seat): void {
    const agent = this.#b.agents.get(agentId)
    if (!agent) return
    if (holder) this.#b.book(agent, holder, 'offered', from, -1)
    this.#b.setTotal(agent, agent.total, agent.total.subtract(from).add(to))
    if (holder) this.#b.book(agent, holder, 'offered', to, 1)
  }

  /** When the next refusal expires or a role is due for a retry, in ms; undefined if there is neither. */
  get nextExpiryMs(): number | undefined {
    const times = [this.#expiries.nextMs, this.#retries.nextMs].filter(ms => ms !== undefined)
    return times.length > 0 ? Math.min(...times) : undefined
  }

  /** Dominant share of a role, divided by its weight. */
  share(role: string): number {
    return this.#b.shares.share(role)
  }

  free(agentId: string): Resources {
    return this.#b.agents.get(agentId)?.free ?? Resources.empty
  }

  /** See `AgentSlot.asOwned`. */
  own(agentId: string, offered: Resources): Resources {
    return this.#b.agents.get(agentId)?.own(offered) ?? offered
  }

  /** Whether the revocable resources of this name in the agent's offers are lent by other roles. */
  isLent(agentId: string, name: string): boolean {
    return this.#b.agents.get(agentId)?.isLent(name) ?? false
  }

  /** Roles with frameworks or allocations. */
  get roles(): readonly string[] {
    return this.#b.shares.roles
  }

  /** Grants the free resources of changed agents. Frameworks that are new or want more are considered for all agents. */
  allocate(): Grant[] {
    const nowMs = this.#b.options.now()
    for (const agentId of this.#expiries.take(nowMs)) {
      const agent = this.#b.agents.get(agentId)
      if (agent) this.#b.changed.add(agent)
    }
    for (const top of this.#retries.take(nowMs)) {
      if (this.#b.accounts.unmet(top)) this.#reconsider(top)
    }
    if (this.#b.changed.size === 0 && this.#newcomers.size === 0) return []
    this.#b.atMs = nowMs
    const grants = new Allocation(this.#b, this.#newcomers).run()
    this.#b.atMs = undefined
    this.#newcomers.clear()
    return grants
  }

  /**
   * Resources to reclaim now: entire offers, or an amount of a framework's task resources. A
   * reclaim is repeated until the resources are free. Call this after each allocation, and every
   * few seconds.
   */
  reclaims(): readonly Reclaim[] {
    const forGuarantees = loansToCall(this.#b)
    const served = new Set(forGuarantees.map(({ forRole }) => forRole))
    const loans = [...forGuarantees, ...this.#calls.next(served)]
    const nowMs = this.#b.now()
    if (nowMs < this.#nextLookMs) return loans
    this.#nextLookMs = nowMs + POLL_MS
    return [...loans, ...forgottenOffers(this.#b)]
  }

  /** The reasons that prevent offers, the most important first. */
  why(question: Question): readonly Against[] {
    return why(this.#b, question)
  }

  /**
   * Explains for each framework whether it is offered an agent's free resources, in allocation
   * order.
   */
  explain(agentId: string): Explanation[] {
    return explain(this.#b, agentId)
  }

  suppressedRoles(frameworkId: string): ReadonlySet<string> {
    return this.#b.frameworks.get(frameworkId)?.suppressed ?? new Set()
  }

  /** Whether a framework's offer constraints exclude an agent. */
  excludes(frameworkId: string, role: string, agentId: string): boolean {
    const traits = this.#b.agents.get(agentId)?.traits
    const constraints = this.#b.frameworks.get(frameworkId)?.terms.constraints
    return traits !== undefined && (constraints?.excludes(role, traits) ?? false)
  }

  *#refusals(): IterableIterator<{ untilMs: number; agentId: string }> {
    for (const { refusals } of this.#b.frameworks.values()) yield* refusals.expiries()
  }

  #takeBack(seat: Seat, agentId: string, column: 'offered' | 'used', resources: Resources): void {
    const agent = this.#b.agents.get(agentId)
    if (!agent || resources.isEmpty) return
    const holding = agent.holding(seat)
    const other = column === 'offered' ? 'used' : 'offered'
    const isOther =
      holding && !holding[column].contains(resources) && holding[other].contains(resources)
    this.#b.book(agent, seat, isOther ? other : column, resources, -1)
    this.#leaveIfIdle(seat)
    this.#b.changed.add(agent)
    this.#relax(topOf(seat.role))
  }

  /** Reconsiders a role that was at its quota limit, since it may be below it again. */
  #relax(top: string): void {
    if (this.#b.limited.delete(top)) this.#reconsider(top)
  }

  /** The role's frameworks are considered for all agents in the next allocation. */
  #reconsider(top: string): void {
    this.#b.shares.someOf(top, ({ frameworkId }) => {
      this.#newcomers.add(this.#b.frameworks.get(frameworkId)!)
      return false
    })
  }

  /** Enters a framework into the fair-share order of each of its roles. */
  #seat(framework: FrameworkSlot): void {
    for (const role of framework.terms.roles) {
      this.#b.shares.enter(role, framework.id, framework.isServed(role))
    }
  }

  #welcome(framework: FrameworkSlot, isAwake = false): void {
    framework.wake(this.#b.now(), isAwake)
    this.#calls.wake()
    if (framework.active) this.#newcomers.add(framework)
  }

  /** Removes a framework from a role that it left, unless it still has resources there. */
  #leaveIfIdle(seat: Seat): void {
    const framework = this.#b.frameworks.get(seat.frameworkId)
    if (framework?.terms.roles.has(seat.role) || !this.#b.shares.isIdle(seat)) return
    this.#b.shares.leave(seat.role, seat.frameworkId)
  }
}
