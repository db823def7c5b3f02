// Chooses what to reclaim: loans that are needed for quota guarantees, and unanswered offers that
// other frameworks could use.

import { type Quantities, subtractQuantities } from '../../resources/quantities.ts'
import type { Resources } from '../../resources/resources.ts'
import { topOf } from './accounts.ts'
import { type AgentSlot, type Holding, isOfferable } from './agent-slot.ts'
import { addTo, least, NOTHING, revocableUpTo } from './amounts.ts'
import type { Books } from './books.ts'
import { demandsOf, isEnough, minimumOf, refusalOf, unfit } from './filters.ts'
import { isAwake, waitsFor, within } from './portions.ts'
import type { Seat } from './role-shares.ts'
import type { Reclaim } from './terms.ts'

/** An offer without an answer is taken back after this time, in ms, if another framework wants the resources. */
export const TIMEOUT_MS = 60_000

/** The loans to reclaim so that every waiting role gets its guarantee. */
export function loansToCall(b: Books): Reclaim[] {
  const found: Reclaim[] = []
  // As long as accounts are incomplete, a role may already have its whole guarantee, on agents that are missing.
  if (b.lenders.size === 0 || b.accounts.isIncomplete) return found
  /** The part of the headroom that other roles wait for. */
  const taken = new Map<string, number>()
  const called = new Map<Holding, Quantities>()
  const reachOf = reaches(b)
  let known: readonly Loan[] | undefined
  for (const [top, unmet] of b.accounts.unmetRoles) {
    if (!isAwake(b, top)) continue
    const reach = reachOf(top)
    const wanted = wantedOf(b, top, unmet)
    let missing = subtractQuantities(wanted, subtractQuantities(reach.headroom, taken))
    addTo(taken, wanted, 1)
    if (missing.size === 0) continue
    known ??= loans(b)
    for (const { agent, holding } of known) {
      // The role may have borrowed before it got its guarantee.
      if (topOf(holding.role) === top || !reach.has(agent)) continue
      const left = subtractQuantities(agent.lentPart(all(holding)), called.get(holding) ?? NOTHING)
      const part = least(left, missing)
      if (part.size === 0) continue
      missing = subtractQuantities(missing, part)
      const sum = new Map(called.get(holding))
      addTo(sum, part, 1)
      called.set(holding, sum)
      const { role, frameworkId } = holding
      const resources = revocableUpTo(all(holding), part)
      found.push({ agentId: agent.id, role, frameworkId, resources, forRole: top })
      if (missing.size === 0) break
    }
  }
  return found
}

/** How much of its guarantee a role seems to want now. */
function wantedOf(b: Books, top: string, unmet: Quantities): Quantities {
  const sum = new Map<string, number>()
  const isAllWanted = b.shares.someOf(top, ({ frameworkId }) => {
    const framework = b.frameworks.get(frameworkId)!
    const appetite = framework.wants ? framework.appetite(b.now()) : NOTHING
    if (appetite) addTo(sum, appetite, 1)
    return !appetite
  })
  return isAllWanted ? unmet : least(unmet, sum)
}

const all = ({ offered, used }: Holding): Resources => offered.add(used)

interface Loan {
  readonly agent: AgentSlot
  readonly holding: Holding
}

/** All loans: offered ones first, then those in use, the most recent first. */
function loans(b: Books): Loan[] {
  const found: Loan[] = []
  for (const agent of b.lenders) {
    const lent = [...agent.holdings].filter(held => agent.lentPart(all(held)).size > 0)
    if (lent.length === 0) b.lenders.delete(agent)
    if (agent.withheld !== undefined) continue
    for (const holding of lent) found.push({ agent, holding })
  }
  const sinceMs = ({ used, usedSinceMs }: Holding): number =>
    used.revocable().isEmpty ? Number.POSITIVE_INFINITY : usedSinceMs
  return found.sort((a, b) => {
    const [ofA, ofB] = [sinceMs(a.holding), sinceMs(b.holding)]
    return ofA === ofB ? 0 : ofB - ofA
  })
}

/** The agents that a role can use. */
interface Reach {
  readonly has: (agent: AgentSlot) => boolean
  readonly headroom: Quantities
}

/** Roles whose frameworks can use the same agents share one `Reach`, since there may be thousands of roles and of agents. */
function reaches(b: Books): (top: string) => Reach {
  const known = new Map<string, Reach>()
  return top => {
    const demands = new Set<string>()
    b.shares.someOf(top, ({ frameworkId, role }) => {
      const framework = b.frameworks.get(frameworkId)!
      if (framework.wants) demands.add(demandsOf(framework, role))
      return false
    })
    const key = [...demands].sort().join()
    let reach = known.get(key)
    if (!reach) {
      const fit = new Map<AgentSlot, boolean>()
      const has = (agent: AgentSlot): boolean => {
        const before = fit.get(agent)
        if (before !== undefined) return before
        const is = waitsFor(b, agent, top)
        fit.set(agent, is)
        return is
      }
      known.set(key, (reach = { has, headroom: b.headroom.on(has) }))
    }
    return reach
  }
}

/** Offers that have waited too long for an answer, and that another framework could use. */
export function forgottenOffers(b: Books): Reclaim[] {
  const found: Reclaim[] = []
  const latestMs = b.now() - TIMEOUT_MS
  for (const agent of b.agents.values()) {
    if (agent.withheld !== undefined) continue
    for (const holding of agent.holdings) {
      const { offered: resources, offeredSinceMs, role, frameworkId } = holding
      if (resources.isEmpty || offeredSinceMs > latestMs) continue
      const other = whoElse(b, agent, holding)
      if (!other) continue
      const forRole = other.role
      found.push({ agentId: agent.id, role, frameworkId, resources, forRole })
    }
  }
  return found
}

/** The next framework that would be offered the resources in the holding's unanswered offers. */
function whoElse(b: Books, agent: AgentSlot, holding: Holding): Seat | undefined {
  const found: Seat[] = []
  b.shares.some(seat => {
    const { frameworkId, role } = seat
    const framework = b.frameworks.get(frameworkId)!
    if (frameworkId === holding.frameworkId || !framework.wants) return false
    if (unfit(framework, role, agent, b.options)) return false
    const offerable = holding.offered.filter(kind => isOfferable(kind, role, framework.terms))
    const resources = within(offerable, b.accounts.room(topOf(role)))
    if (resources.isEmpty || !isEnough(resources, minimumOf(framework, role, b.options)))
      return false
    if (refusalOf(framework, role, agent, resources, b.now())) return false
    found.push(seat)
    return true
  })
  return found[0]
}
