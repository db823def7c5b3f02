// Offer constraints: a framework names, for each role, the agents that it wants to be offered, by their attributes. The texts of errors
// are those of Mesos.

import type { AgentInfo } from '../../messages/agent.ts'
import type { AttributeConstraint, OfferConstraints } from '../../messages/constraint.ts'
import { Pattern, type PatternLimits } from '../../base/pattern/pattern.ts'

/** The properties of an agent that a constraint can name. */
export type AgentTraits = Pick<AgentInfo, 'hostname' | 'attributes' | 'domain'>

/**
 * The value of an attribute or property: `other` for a non-text attribute, which meets all text
 * constraints; undefined if the agent has none.
 */
type Value = { readonly text: string } | 'other' | undefined
type AgentPredicate = (agent: AgentTraits) => boolean

export class AgentConstraints {
  /** By role: an agent is wanted if it meets all constraints of one group. */
  readonly #groups = new Map<string, readonly (readonly AgentPredicate[])[]>()
  /**
   * Cached results. An agent's traits are a new object whenever they change, which invalidates the
   * entry.
   */
  readonly #cache = new WeakMap<AgentTraits, Map<string, boolean>>()

  /** Throws an `Error` that says what is wrong. */
  constructor({ role_constraints: byRole = {} }: OfferConstraints, limits: PatternLimits) {
    for (const [role, { groups = [] }] of Object.entries(byRole)) {
      if (groups.length === 0) {
        throw new Error(
          `'OfferConstraints::role_constraints' has an empty 'RoleConstraints::groups' for role ${role}`,
        )
      }
      this.#groups.set(
        role,
        groups.map(({ attribute_constraints: all = [] }) => {
          if (all.length === 0) {
            // The text is Mesos' own, with its missing space.
            throw new Error(
              `'OfferConstraints::RoleConstraints::groups' for role ${role}` +
                'contains an empty RoleConstraints::Group',
            )
          }
          return all.map(constraint => compile(constraint, role, limits))
        }),
      )
    }
  }

  /** Whether the framework does not want this agent for this role. */
  excludes(role: string, agent: AgentTraits): boolean {
    const groups = this.#groups.get(role)
    if (!groups) return false
    let cached = this.#cache.get(agent)
    if (!cached) this.#cache.set(agent, (cached = new Map()))
    let excluded = cached.get(role)
    if (excluded === undefined) {
      excluded = !groups.some(all => all.every(meets => meets(agent)))
      cached.set(role, excluded)
    }
    return excluded
  }
}

function compile(
  constraint: AttributeConstraint,
  role: string,
  limits: PatternLimits,
): AgentPredicate {
  try {
    const value = selector(constraint.selector)
    const meets = predicate(constraint.predicate, limits)
    return agent => meets(value(agent))
  } catch (error) {
    const why = (error as Error).message
    throw new Error(`A role ${role} has an invalid 'AttributeConstraint': ${why}`, { cause: error })
  }
}

function selector(of: AttributeConstraint['selector']): (agent: AgentTraits) => Value {
  const { attribute_name: name, pseudoattribute_type: property } = of
  if (name !== undefined) {
    return ({ attributes = [] }) => {
      const found = attributes.find(attribute => attribute.name === name)
      return found?.type === 'TEXT' ? { text: found.text?.value ?? '' } : found && 'other'
    }
  }
  switch (property) {
    case 'HOSTNAME':
      return ({ hostname }) => ({ text: hostname })
    case 'REGION':
      return ({ domain }) => domain?.fault_domain && { text: domain.fault_domain.region.name }
    case 'ZONE':
      return ({ domain }) => domain?.fault_domain && { text: domain.fault_domain.zone.name }
    default:
      throw new Error(
        "Exactly one of 'AttributeConstraint::Selector::name' or " +
          "'AttributeConstraint::Selector::pseudoattribute_type' must be set",
      )
  }
}

function predicate(
  of: AttributeConstraint['predicate'],
  limits: PatternLimits,
): (value: Value) => boolean {
  /** An agent without the attribute meets only negated predicates. */
  const text =
    (test: (text: string) => boolean, negated: boolean) =>
    (value: Value): boolean =>
      value === undefined ? negated : value === 'other' || test(value.text) !== negated
  if (of.exists) return value => value !== undefined
  if (of.not_exists) return value => value === undefined
  const equal = of.text_equals ?? of.text_not_equals
  if (equal) return text(found => found === equal.value, !of.text_equals)
  const matched = of.text_matches ?? of.text_not_matches
  if (!matched) throw new Error('Unknown predicate type')
  const pattern = new Pattern(matched.regex, limits)
  return text(found => pattern.matches(found), !of.text_matches)
}
