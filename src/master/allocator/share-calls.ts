// Reclaims loans when a role below its fair share needs more than is free: first unanswered offers,
// then the tasks that lose the least work.
//
// Little is reclaimed at first, and more once the role has used it, so that a role that needs one
// small task does not preempt half of the cluster.

import { covers, type Quantities, subtractQuantities } from '../../resources/quantities.ts'
import { Resources } from '../../resources/resources.ts'
import { missingShare, sharesCount } from './above-share.ts'
import { topOf } from './accounts.ts'
import { type AgentSlot, isOfferable } from './agent-slot.ts'
import { addTo, sizeIn } from './amounts.ts'
import { Balance } from './balance.ts'
import type { Books } from './books.ts'
import { isEnough, minimumOf, refusalOf, unfit } from './filters.ts'
import type { FrameworkSlot } from './framework-slot.ts'
import { portionFor } from './portions.ts'
import type { Seat } from './role-shares.ts'
import type { Borrower, Reclaim } from './terms.ts'

/**
 * Minimum age of an offer to reclaim: most offers are answered immediately, and rescinding would
 * waste the answer.
 */
const ANSWER_MS = 1_000

/** Pause after a search that found nothing to reclaim, in ms. */
const REST_MS = 1_000

/**
 * After this time a pending reclaim no longer counts, and other loans are reclaimed. The timeout is
 * multiplied by the number of agents being reclaimed for the role, so that slowly terminating tasks
 * cause few extra preemptions.
 */
const LATE_MS = 10_000

/** Maximum number of agents that are searched for loans for one role. */
const LOOKED_AT = 64

/** A role gets back this many times the sum of its current use and one more task. */
const GROWTH = 4

/** Tasks to preempt together on one agent. */
interface Catch {
  readonly agent: AgentSlot
  readonly borrowers: readonly Borrower[]
  readonly sum: Quantities
  readonly loss: number
  /** The shares after these loans are back. */
  readonly balance: Balance
}

export class ShareCalls {
  readonly #b: Books
  /** Agents with tasks that were chosen to be killed and have not ended yet, and since when, in ms. */
  readonly #open = new Map<AgentSlot, number>()
  #restUntilMs = 0
  /** The shares after all pending reclaims. Rebuilt lazily in each search. */
  #balance: Balance | undefined

  constructor(books: Books) {
    this.#b = books
  }

  /** Called when a framework wants more. Ends the pause before the next search. */
  wake(): void {
    this.#restUntilMs = 0
  }

  /** Called when a task or executor has ended on an agent. */
  ended(agent: AgentSlot): void {
    if (!this.#open.has(agent)) return
    agent.returnedFor = agent.calledFor
    if (this.#ending(agent).length === 0) this.forget(agent)
  }

  forget(agent: AgentSlot): void {
    this.#open.delete(agent)
    agent.calledFor = undefined
  }

  #ending(agent: AgentSlot): Borrower[] {
    return this.#b.options.borrowersOn!(agent.id).filter(({ isEnding }) => isEnding)
  }

  /**
   * The loans to reclaim now. Each task is returned only once. `served`: top-level roles for whose
   * guarantees loans are already being reclaimed.
   */
  next(served: ReadonlySet<string>): Reclaim[] {
    const b = this.#b
    const { lenders, accounts } = b
    const nowMs = b.now()
    if (!sharesCount(b) || lenders.size === 0 || accounts.isIncomplete) return []
    // A chosen task may have ended before it was killed.
    for (const agent of this.#open.keys()) {
      if (this.#ending(agent).length > 0) continue
      this.forget(agent)
      this.#b.changed.add(agent)
    }
    if (nowMs < this.#restUntilMs) return []
    this.#balance = undefined
    const found: Reclaim[] = []
    const done = new Set<string>()
    for (const seat of this.#waiting()) {
      if (done.has(seat.role) || served.has(topOf(seat.role))) continue
      const reclaims = this.#call(seat)
      if (reclaims.length === 0) continue
      done.add(seat.role)
      b.frameworks.get(seat.frameworkId)?.help()
      found.push(...reclaims)
    }
    if (found.length === 0) this.#restUntilMs = nowMs + REST_MS
    return found
  }

  /** Frameworks that want more than is free, although their role is below its share. */
  #waiting(): Seat[] {
    const b = this.#b
    const found: Seat[] = []
    b.shares.some(seat => {
      const isHungry = b.frameworks.get(seat.frameworkId)!.isHungry && !b.shares.hasOffers(seat)
      if (isHungry) found.push(seat)
      return false
    })
    return found
  }

  #call(seat: Seat): Reclaim[] {
    const missing = missingShare(this.#b, seat.role)
    if (!missing) return []
    const framework = this.#b.frameworks.get(seat.frameworkId)!
    const enough = new Map(this.#b.shares.uses(seat.role))
    addTo(enough, framework.need, 1)
    for (const [name, milli] of enough) enough.set(name, milli * GROWTH)
    const coming = this.#coming(seat.role)
    if (coming.size > 0 && covers(coming, enough)) return []
    const agents = this.#agents(seat, framework)
    const offers = this.#offers(seat, framework, agents)
    if (offers.length > 0) return offers
    return this.#tasks(seat, framework, agents, missing, subtractQuantities(enough, coming))
  }

  /** Resources that are being reclaimed for a role, and are not overdue. */
  #coming(role: string): Quantities {
    const sum = new Map<string, number>()
    const called = [...this.#open].filter(([{ calledFor }]) => calledFor === role)
    const latestMs = this.#b.now() - LATE_MS * called.length
    for (const [agent, sinceMs] of called) {
      if (agent.withheld !== undefined || sinceMs <= latestMs) continue
      for (const { resources } of this.#ending(agent)) addTo(sum, resources.scalars(), 1)
    }
    return sum
  }

  /** Some agents with loans that the framework may use. The next search starts with other agents. */
  #agents({ role }: Seat, framework: FrameworkSlot): AgentSlot[] {
    const { lenders, options } = this.#b
    const found: AgentSlot[] = []
    for (const agent of [...lenders]) {
      if (found.length === LOOKED_AT) break
      if (agent.withheld !== undefined || agent.calledFor !== undefined) continue
      if (unfit(framework, role, agent, options)) continue
      lenders.delete(agent)
      if (![...agent.holdings].some(it => agent.lentPart(it.offered.add(it.used)).size > 0))
        continue
      lenders.add(agent)
      found.push(agent)
    }
    return found
  }

  /** Reclaims unanswered offers of frameworks that are above their share. */
  #offers(seat: Seat, framework: FrameworkSlot, agents: readonly AgentSlot[]): Reclaim[] {
    const b = this.#b
    const found: Reclaim[] = []
    for (const agent of agents) {
      for (const holding of agent.holdings) {
        const { role, frameworkId, offered, offeredSinceMs } = holding
        const loan = agent.lentPart(offered)
        if (loan.size === 0 || !this.#isOther(seat, holding)) continue
        if (b.now() - offeredSinceMs < ANSWER_MS) continue
        if (!this.#isOfUse(seat, framework, agent, [offered])) continue
        holding.isCalled = true
        // Otherwise two frameworks that never answer would take the offer from each other without end.
        const holder = b.frameworks.get(frameworkId)
        if (holder) holder.isHungry = false
        this.#balanceNow().move(role, seat.role, loan, offered.scalars())
        const resources = offered.revocable()
        const forRole = seat.role
        found.push({ agentId: agent.id, role, frameworkId, resources, forRole, forShare: {} })
      }
    }
    return found
  }

  #tasks(
    seat: Seat,
    framework: FrameworkSlot,
    agents: readonly AgentSlot[],
    missing: Quantities,
    enough: Quantities,
  ): Reclaim[] {
    const look = (agent: AgentSlot): Catch | undefined =>
      this.#catch(seat, framework, agent, this.#balanceNow().copy(), enough)
    const all = agents.flatMap(agent => look(agent) ?? [])
    const sizes = new Map(all.map(({ agent, sum }) => [agent, sizeIn(sum, missing)]))
    const most = Math.max(...sizes.values())
    // A task of the role may need what is free on one agent. So an agent that gives little is the last choice.
    const rank = ({ agent, loss }: Catch): number => {
      const size = sizes.get(agent)!
      return loss / size + (size * 2 < most ? 1e15 : 0)
    }
    const found: Reclaim[] = []
    const sum = new Map<string, number>()
    for (const { agent } of all.sort((x, y) => rank(x) - rank(y))) {
      if (found.length > 0 && covers(sum, enough)) break
      const caught = look(agent)
      if (!caught) continue
      this.#balance = caught.balance
      addTo(sum, caught.sum, 1)
      agent.calledFor = seat.role
      this.#open.set(agent, this.#b.now())
      for (const { taskId, loss: _, isEnding: __, ...grant } of caught.borrowers) {
        found.push({ ...grant, forRole: seat.role, forShare: { taskId } })
      }
    }
    return found
  }

  #balanceNow(): Balance {
    if (this.#balance) return this.#balance
    const balance = new Balance(this.#b)
    for (const agent of this.#open.keys()) {
      for (const { role, resources } of this.#ending(agent))
        balance.move(role, agent.calledFor!, agent.lentPart(resources), resources.scalars())
    }
    this.#balance = balance
    return balance
  }

  /** Chooses the tasks on an agent that lose the least work, as far as the role can use their resources. */
  #catch(
    seat: Seat,
    framework: FrameworkSlot,
    agent: AgentSlot,
    balance: Balance,
    enough: Quantities,
  ): Catch | undefined {
    const borrowers: Borrower[] = []
    const sum = new Map<string, number>()
    let loss = 0
    const all = this.#b.options.borrowersOn!(agent.id).toSorted((x, y) => x.loss - y.loss)
    for (const borrower of all) {
      if (enough.size > 0 && covers(sum, enough)) break
      if (borrower.isEnding || !this.#isOther(seat, borrower)) continue
      const { role, resources } = borrower
      const given = agent
        .own(resources)
        .filter(kind => isOfferable(kind, seat.role, framework.terms))
        .scalars()
      const loan = agent.lentPart(resources)
      if (loan.size === 0 || !balance.allows(role, seat.role, loan, given)) continue
      balance.move(role, seat.role, loan, given)
      borrowers.push(borrower)
      addTo(sum, given, 1)
      loss += borrower.loss
    }
    if (borrowers.length === 0) return undefined
    const resources = borrowers.map(borrower => borrower.resources)
    if (!this.#isOfUse(seat, framework, agent, resources)) return undefined
    return { agent, borrowers, sum, loss, balance }
  }

  /** Whether the borrower is another framework in another role. Only such a borrower has to give a loan back. */
  #isOther({ role, frameworkId }: Seat, borrower: Seat): boolean {
    return borrower.role !== role && borrower.frameworkId !== frameworkId
  }

  /** Whether the framework would be offered what is free on the agent after these resources are back, and could use it. */
  #isOfUse(
    { role }: Seat,
    framework: FrameworkSlot,
    agent: AgentSlot,
    back: readonly Resources[],
  ): boolean {
    const b = this.#b
    const { terms, need } = framework
    const own = agent.own(Resources.sum(back)).filter(kind => isOfferable(kind, role, terms))
    const offer = portionFor(b, agent, role, terms).add(own)
    if (!framework.canUse(offer) || !covers(offer.scalars(), need)) return false
    if (!isEnough(offer, minimumOf(framework, role, b.options))) return false
    return refusalOf(framework, role, agent, offer, b.now()) === undefined
  }
}
