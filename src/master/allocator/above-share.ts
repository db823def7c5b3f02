// Resources above a role's fair share are lent: frameworks that accept revocable resources are
// offered them as revocable.

import { covers, type Quantities } from '../../resources/quantities.ts'
import type { Resources } from '../../resources/resources.ts'
import { topOf } from './accounts.ts'
import type { AgentSlot } from './agent-slot.ts'
import { common, lend, NOTHING } from './amounts.ts'
import type { Books } from './books.ts'
import { refusalOf } from './filters.ts'
import type { FrameworkSlot } from './framework-slot.ts'
import { waitsFor } from './portions.ts'
import type { Refusal } from './refusals.ts'

/** A fraction above this counts as the whole cluster, to allow for rounding errors. */
const ALL = 1 - 1e-9

/** One GPU, in thousandths. GPUs cannot be divided. */
const WHOLE = 1_000

/** Whether resources above a role's fair share are lent, and can be reclaimed. */
export const sharesCount = ({ options, frameworks }: Books): boolean =>
  options.borrowersOn !== undefined && frameworks.size > 1

export interface Proposal {
  /** The resources in the form in which the framework gets them: what is lent is revocable. */
  readonly offer: Resources
  readonly refusal: Refusal | undefined
}

/**
 * Builds the offer of these resources: the role's fair share as non-revocable, and the remainder as
 * a loan. A task may be larger than either part, and most frameworks do not combine the parts. If
 * the framework declined the split offer, it may borrow all of it.
 */
export function propose(
  b: Books,
  agent: AgentSlot,
  framework: FrameworkSlot,
  role: string,
  resources: Resources,
): Proposal {
  const nowMs = b.now()
  const offer = lendAboveShare(b, agent, framework, role, resources)
  const refusal = refusalOf(framework, role, agent, offer, nowMs)
  const isMixed = agent.lentPart(offer).size > 0 && covers(offer.scalars(), framework.need)
  if (!refusal || !isMixed) return { offer, refusal }
  const lent = [...common(offer)].filter(([name]) => agent.isLent(name))
  if (lent.length === 0 || isContested(b, agent, role, lent)) return { offer, refusal }
  const loan = lend(offer, new Map(lent))
  const other = refusalOf(framework, role, agent, loan, nowMs)
  return other ? { offer, refusal } : { offer: loan, refusal: other }
}

/**
 * Whether the role and another role that waits for this agent both lack one of these resources for their guarantees. A loan does not count towards a
 * guarantee, so the role would keep its place before the other one: the loan would be reclaimed and offered to the role again, without end.
 */
function isContested(
  b: Books,
  agent: AgentSlot,
  role: string,
  amounts: readonly [string, number][],
): boolean {
  const own = topOf(role)
  const due = b.accounts.unmet(own)
  const names = amounts.flatMap(([name]) => (due?.has(name) ? [name] : []))
  if (names.length === 0) return false
  for (const [top, unmet] of b.accounts.unmetRoles) {
    if (top !== own && names.some(name => unmet.has(name)) && waitsFor(b, agent, top)) return true
  }
  return false
}

function lendAboveShare(
  b: Books,
  agent: AgentSlot,
  { terms }: FrameworkSlot,
  role: string,
  resources: Resources,
): Resources {
  if (!terms.takesRevocable || !sharesCount(b) || b.shares.part(role) > ALL) return resources
  const lacks = b.shares.lacks(role)
  const lent = b.lentTo(role)
  const guaranteed = b.accounts.unmet(topOf(role)) ?? NOTHING
  const loan = new Map<string, number>()
  for (const [name, milli] of common(resources)) {
    const ofShare = (lacks.get(name) ?? 0) + (lent.get(name) ?? 0)
    const room = Math.max(0, ofShare, guaranteed.get(name) ?? 0)
    if (milli <= room || !agent.isLent(name)) continue
    const step = name === 'gpus' ? WHOLE : 1
    loan.set(name, milli - Math.floor(room / step) * step)
  }
  return loan.size > 0 ? lend(resources, loan) : resources
}

/**
 * The role for which the agent's resources are being reclaimed, if that prevents this offer from
 * containing loans.
 */
export function isKeptFor(agent: AgentSlot, role: string, offer: Resources): string | undefined {
  const { calledFor } = agent
  if (calledFor === undefined || calledFor === role) return undefined
  return agent.lentPart(offer).size > 0 ? calledFor : undefined
}

/** Resources that a role lacks of its share; undefined if the role has its full share of at least one resource. */
export function missingShare(b: Books, role: string): Quantities | undefined {
  const lacks = b.shares.needs(role)
  return [...lacks.values()].every(milli => milli > 0) ? lacks : undefined
}
