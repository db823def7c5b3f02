// One allocation run: decides which frameworks get the free resources of the agents that have
// changed.
//
// Roles with an unmet guarantee come first. Then all roles are served by fair share. The remainder
// is held back as headroom for guarantees, and may be lent.

import { covers, type Quantities, subtractQuantities } from '../../resources/quantities.ts'
import { Resources } from '../../resources/resources.ts'
import { topOf } from './accounts.ts'
import type { AgentSlot } from './agent-slot.ts'
import { isKeptFor, propose } from './above-share.ts'
import { common, least, NOTHING, upTo } from './amounts.ts'
import type { Books } from './books.ts'
import { isEnough, minimumOf, unfit } from './filters.ts'
import type { FrameworkSlot } from './framework-slot.ts'
import { lendable, loanFor, neededHeadroom, portionFor } from './portions.ts'
import type { Seat } from './role-shares.ts'
import type { Grant } from './terms.ts'

/**
 * With more frameworks to reconsider than this, all agents are offered to all frameworks, whose
 * order is already known.
 */
const FEW = 32

type Order = (visit: (seat: Seat) => boolean) => boolean
type Portion = (agent: AgentSlot, role: string, framework: FrameworkSlot) => Resources

/** The resources for an offer, and how much of them is lent out of the headroom. */
interface Wanted {
  readonly resources: Resources
  readonly loan: Quantities
}

export class Allocation {
  readonly #b: Books
  readonly #grants = new Map<AgentSlot, Grant[]>()
  /** Agents that any framework may want. */
  readonly #agents: Set<AgentSlot>
  /** Frameworks that may want any agent. The others want nothing from unchanged agents, or they would have been offered it already. */
  readonly #newcomers: readonly Seat[]
  /** Share of each framework if all had equally much. */
  readonly #fair: Quantities
  /** Resources that may still be lent. */
  #loans: Quantities = NOTHING

  constructor(books: Books, newcomers: ReadonlySet<FrameworkSlot>) {
    this.#b = books
    this.#fair = books.shares.equalPart
    const isCrowd = newcomers.size > FEW
    const agents = isCrowd ? books.agents.values() : books.changed
    this.#agents = new Set(books.options.random.shuffle([...agents]))
    this.#newcomers = isCrowd
      ? []
      : [...newcomers].flatMap(framework =>
          [...framework.terms.roles]
            .filter(role => framework.isServed(role))
            .map(role => ({ role, frameworkId: framework.id })),
        )
  }

  run(): Grant[] {
    const { accounts, headroom, changed } = this.#b
    const forGood: Portion = (agent, role, { terms }) => portionFor(this.#b, agent, role, terms)
    if (accounts.hasQuotas) {
      this.#settle()
      if (accounts.unmetRoles.size > 0) {
        this.#round(forGood, top => accounts.unmet(top) !== undefined)
        this.#settle()
      }
    }
    this.#round(forGood)
    if (this.#b.borrowers > 0 && headroom.sum.size > 0) {
      const before = lendable(this.#b)
      this.#loans = before
      if (before.size > 0) {
        this.#round((agent, role, { terms }) =>
          terms.takesRevocable ? loanFor(this.#b, agent, role, this.#loans) : Resources.empty,
        )
        // Quota may have withheld an agent's CPUs because its memory could not go with them. If that memory is lent now, the CPUs can go alone.
        if (!covers(this.#loans, before)) this.#round(forGood)
      }
    }
    for (const agent of changed) agent.returnedFor = undefined
    changed.clear()
    return [...this.#grants.values()].flat()
  }

  /** Adjusts the headroom for guarantees. Released headroom can be offered. */
  #settle(): void {
    const { headroom, changed, agents } = this.#b
    for (const agent of headroom.settle(neededHeadroom(this.#b), changed, agents.values())) {
      this.#agents.add(agent)
    }
  }

  /** Offers each agent to the frameworks, in their order. `isMeant`: whether a top-level role is served in this round. */
  #round(portion: Portion, isMeant?: (top: string) => boolean): void {
    const { agents, shares } = this.#b
    for (const agent of this.#agents) {
      this.#serve(agent, portion, visit => shares.some(visit, isMeant))
    }
    const meant = isMeant
      ? this.#newcomers.filter(seat => isMeant(topOf(seat.role)))
      : this.#newcomers
    if (meant.length === 0) return
    let order = shares.sort(meant)
    for (const agent of agents.values()) {
      if (this.#agents.has(agent)) continue
      const served = this.#serve(agent, portion, visit => order.some(visit))
      if (!served) continue
      order = shares.sort(meant)
      // The agent keeps less headroom now, so other frameworks may get the rest.
      if (isMeant) this.#agents.add(agent)
    }
  }

  /** Offers an agent to one framework after the other, until none wants the rest. Returns whether anything was granted. */
  #serve(agent: AgentSlot, portion: Portion, some: Order): boolean {
    if (agent.withheld !== undefined) return false
    const { choosy, options, shares } = this.#b
    const owner = agent.returnedFor
    const inOrder: Order =
      owner === undefined
        ? some
        : visit => shares.someOf(owner, seat => seat.role === owner && visit(seat)) || some(visit)
    for (let served = false; ; served = true) {
      const { free } = agent
      // Most agents are full, so the frameworks need not be visited.
      if (free.isEmpty || (choosy === 0 && !isEnough(free, options.minimum))) return served
      const found: [Seat, Wanted][] = []
      inOrder(seat => {
        const wanted = this.#wanted(agent, seat, portion)
        if (wanted) found.push([seat, wanted])
        return wanted !== undefined
      })
      const [first] = found
      if (!first) return served
      const [{ frameworkId, role }, { resources, loan }] = first
      this.#give(agent, { frameworkId, role, agentId: agent.id, resources }, loan)
    }
  }

  #wanted(agent: AgentSlot, { role, frameworkId }: Seat, portion: Portion): Wanted | undefined {
    const { frameworks, options } = this.#b
    const framework = frameworks.get(frameworkId)!
    if (unfit(framework, role, agent, options)) return undefined
    const helping = framework.helping(this.#fair)
    const all = portion(agent, role, framework)
    const resources = helping ? upTo(all, helping) : all
    if (resources.isEmpty || !framework.canUse(resources)) return undefined
    if (!isEnough(resources, minimumOf(framework, role, options))) return undefined
    const { offer, refusal } = propose(this.#b, agent, framework, role, resources)
    if (refusal) return undefined
    if (isKeptFor(agent, role, offer) !== undefined) return undefined
    return { resources: offer, loan: agent.lentPart(resources) }
  }

  #give(agent: AgentSlot, grant: Grant, loan: Quantities): void {
    const { accounts, headroom } = this.#b
    const { role, frameworkId, resources } = grant
    const due = accounts.unmet(topOf(role))
    if (due) headroom.took(agent, least(due, common(resources)))
    headroom.took(agent, loan)
    this.#loans = subtractQuantities(this.#loans, loan)
    this.#b.book(agent, grant, 'offered', resources, 1)
    const others = this.#grants.get(agent)
    if (!others) {
      this.#grants.set(agent, [grant])
      return
    }
    // Resources from two rounds make one offer.
    const at = others.findIndex(other => other.role === role && other.frameworkId === frameworkId)
    if (at === -1) others.push(grant)
    else others[at] = { ...grant, resources: others[at]!.resources.add(resources) }
  }
}
