// Whether an agent meets an app's constraints. Each function returns why not, for people.

import { messageOf } from '../../base/errors.ts'
import type { Pattern } from '../../base/pattern/pattern.ts'
import { type App, type Constraint, runsEverywhere } from '../model/app.ts'
import { constraintPattern } from '../model/pattern.ts'
import { AGENT, type Site, valueOf } from './site.ts'
import type { Spread } from './spread.ts'

/** Maximum number of match results that are cached for a pattern. */
const MAX_KNOWN = 10_000

interface Matcher {
  readonly pattern: Pattern | string
  readonly known: Map<string, boolean>
}
const matchers = new WeakMap<Constraint, Matcher>()

/** Constraints that look at the agent alone. They do not change while instances come and go. */
export function unfit({ constraints }: App, site: Site): string | undefined {
  for (const constraint of constraints) {
    const [field, operator, wanted = ''] = constraint
    const value = valueOf(site, field)
    if (value === undefined && operator !== 'UNLIKE') {
      return `needs an agent with '${field}', which this one does not have`
    }
    const why = value === undefined ? undefined : mismatch(constraint, value)
    if (why !== undefined) return why
    if (operator === 'CLUSTER' && wanted !== '' && value !== wanted) {
      return `needs ${field} '${wanted}', this agent has '${value}'`
    }
  }
  return undefined
}

/** Why a value does not meet IS, LIKE or UNLIKE. Undefined for all other operators. */
export function mismatch(constraint: Constraint, value: string): string | undefined {
  const [field, operator, wanted = ''] = constraint
  switch (operator) {
    case 'IS':
      return value === wanted || (isNumber(wanted) && Number(value) === Number(wanted))
        ? undefined
        : `needs ${field} '${wanted}', this agent has '${value}'`
    case 'LIKE':
    case 'UNLIKE': {
      const matches = matched(constraint, value)
      if (typeof matches === 'string') return matches
      return matches === (operator === 'LIKE')
        ? undefined
        : `needs ${field} ${operator} '${wanted}', this agent has '${value}'`
    }
    default:
      return undefined
  }
}

const isNumber = (text: string): boolean => text.trim() !== '' && Number.isFinite(Number(text))

/** Whether the whole value matches; a text says what is wrong with the pattern. */
function matched(constraint: Constraint, value: string): boolean | string {
  let matcher = matchers.get(constraint)
  if (!matcher) {
    matcher = { pattern: compiled(constraint[2] ?? ''), known: new Map() }
    matchers.set(constraint, matcher)
  }
  const { pattern, known } = matcher
  if (typeof pattern === 'string') return pattern
  let matches = known.get(value)
  if (matches === undefined) {
    if (known.size >= MAX_KNOWN) known.clear()
    known.set(value, (matches = pattern.matches(value)))
  }
  return matches
}

function compiled(text: string): Pattern | string {
  try {
    return constraintPattern(text)
  } catch (error) {
    return messageOf(error)
  }
}

/** Constraints that count instances, GROUP_BY excepted. In a round of offers they only become stricter. */
export function taken(app: App, site: Site, spread: Spread): string | undefined {
  if (runsEverywhere(app) && spread.counts(AGENT).has(site.agentId))
    return 'this agent has its instance already'
  const { constraints } = app
  for (const [field, operator, wanted = ''] of constraints) {
    const most = operator === 'UNIQUE' ? 1 : operator === 'MAX_PER' ? Number(wanted) : Infinity
    const isFollowing = operator === 'CLUSTER' && wanted === ''
    if (most === Infinity && !isFollowing) continue
    const value = valueOf(site, field)!
    const counts = spread.counts(field)
    const count = counts.get(value) ?? 0
    if (count >= most) {
      return `${field} '${value}' has ${count} of at most ${most} instances (${operator})`
    }
    const [first] = isFollowing ? counts.keys() : []
    if (first !== undefined && first !== value) {
      return `all instances follow the first one, to ${field} '${first}'; this agent has '${value}'`
    }
  }
  return undefined
}
