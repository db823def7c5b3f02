// Quota bounds: how much of an agent a framework may be offered, and how much it may borrow.

import { type Quantities, subtractQuantities } from '../../resources/quantities.ts'
import { Resources } from '../../resources/resources.ts'
import { topOf } from './accounts.ts'
import type { AgentSlot } from './agent-slot.ts'
import { addTo, common, ESSENTIAL, largest, lend, NOTHING, upTo } from './amounts.ts'
import type { Books } from './books.ts'
import { unfit } from './filters.ts'
import type { FrameworkSlot } from './framework-slot.ts'
import type { FrameworkTerms } from './terms.ts'

/** The most that a role may have of an agent's common resources. Names that are missing are not limited. */
export interface Bounds {
  /** The bound set by the limits of the top-level role. */
  readonly limit: Quantities | undefined
  /** The bound set by the headroom for other roles' guarantees. */
  readonly headroom: Quantities | undefined
}

const UNBOUNDED: Bounds = { limit: undefined, headroom: undefined }

export function boundsOf({ accounts, headroom }: Books, agent: AgentSlot, role: string): Bounds {
  // Without quotas the headroom is not updated, so agents may still keep some for a guarantee that was removed.
  if (!accounts.hasQuotas) return UNBOUNDED
  const top = topOf(role)
  const kept = headroom.of(agent)
  const limit = accounts.room(top)
  if (kept.size === 0) return { limit, headroom: undefined }
  const own = accounts.unmet(top) ?? NOTHING
  const bound = new Map<string, number>()
  for (const [name, milli] of kept) {
    const ofOthers = Math.max(0, milli - (own.get(name) ?? 0))
    if (ofOthers > 0) bound.set(name, (agent.freeForAll.get(name) ?? 0) - ofOthers)
  }
  return { limit, headroom: bound.size > 0 ? bound : undefined }
}

/** The part of the resources that is within a bound. Reserved resources are not bounded. */
export function within(resources: Resources, bound: Quantities | undefined): Resources {
  if (!bound) return resources
  const part = upTo(resources, bound)
  const before = resources.scalars()
  const after = part.scalars()
  const isUseless = ESSENTIAL.some(name => before.has(name) && !after.has(name))
  return isUseless ? part.reserved() : part
}

/**
 * The agent's resources that a framework may be offered as non-revocable; empty if quota allows
 * none.
 */
export function portionFor(
  b: Books,
  agent: AgentSlot,
  role: string,
  terms: FrameworkTerms,
): Resources {
  const offerable = agent.offerable(role, terms)
  const { limit, headroom } = boundsOf(b, agent, role)
  const part = within(offerable, limit)
  // Remember the role, to serve it again when its limit leaves more room: that marks no agent as changed.
  if (part !== offerable) b.limited.add(topOf(role))
  return within(part, headroom)
}

/**
 * The agent's resources that a borrowing framework may be offered: the unused headroom as revocable
 * resources, plus everything that is not headroom. Resources of which the agent itself has
 * revocable ones are not lent, so that the two kinds are never confused.
 */
export function loanFor(
  { accounts, headroom }: Books,
  agent: AgentSlot,
  role: string,
  lendable: Quantities,
): Resources {
  const kept = headroom.of(agent)
  const top = topOf(role)
  if (kept.size === 0 || accounts.unmet(top)) return Resources.empty
  const loan = new Map<string, number>()
  const bound = new Map<string, number>()
  for (const [name, milli] of kept) {
    const lent = agent.isLent(name) ? Math.min(milli, lendable.get(name) ?? 0) : 0
    if (lent > 0) loan.set(name, lent)
    bound.set(name, (agent.freeForAll.get(name) ?? 0) - milli + lent)
  }
  if (loan.size === 0) return Resources.empty
  const free = agent.free.unreserved().nonRevocable()
  return lend(within(within(free, accounts.room(top)), bound), loan)
}

/**
 * How much of the current headroom may be lent. In a cluster that is too small for all guarantees, waiting roles may need all of it, even if other
 * roles are idle.
 */
export const lendable = (b: Books): Quantities => subtractQuantities(b.headroom.sum, awaited(b))

/**
 * How much has to stay free for guarantees. Loans count as free for idle roles. Reclaimed resources are kept for a waiting role even if it has
 * refused that agent for a while: otherwise they would be lent and reclaimed again and again.
 */
export function neededHeadroom(b: Books): Quantities {
  const { accounts, lenders } = b
  return lenders.size === 0 ? accounts.headroom : largest(accounts.headroom, awaited(b))
}

/** Resources that roles lack of their guarantees, and that nobody may borrow: the role waits for them, or does not lend. */
function awaited(b: Books): Quantities {
  const sum = new Map<string, number>()
  for (const [top, unmet] of b.accounts.unmetRoles) {
    if (!b.accounts.quota(top)?.lends || isAwake(b, top)) addTo(sum, unmet, 1)
  }
  return sum
}

/**
 * Whether a framework that waits for a guarantee left resources (`left`) that are too small for its next task, and can get more only if loans are
 * reclaimed.
 */
export function awaitsLoans(
  b: Books,
  framework: FrameworkSlot,
  role: string,
  left: Resources,
): boolean {
  const unmet = b.accounts.unmet(topOf(role))
  if (b.lenders.size === 0 || !unmet || !framework.wants) return false
  const lacked = framework.lacks(left).filter(name => unmet.has(name))
  if (lacked.length === 0) return false
  // The headroom does not include `left` yet.
  const missing = subtractQuantities(subtractQuantities(awaited(b), b.headroom.sum), common(left))
  return lacked.some(name => missing.has(name))
}

/** Whether a framework of the role, or of one below it, waits for resources. */
export function isAwake({ shares, frameworks }: Books, top: string): boolean {
  return shares.someOf(top, ({ frameworkId }) => frameworks.get(frameworkId)?.wants ?? false)
}

/** Whether a framework of the role, or of one below it, waits for resources and can use this agent. */
export function waitsFor(b: Books, agent: AgentSlot, top: string): boolean {
  return b.shares.someOf(top, ({ frameworkId, role }) => {
    const framework = b.frameworks.get(frameworkId)!
    return framework.wants && !unfit(framework, role, agent, b.options)
  })
}
