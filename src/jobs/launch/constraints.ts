// Matches a job's constraints against an agent.

import type { Offer } from '../../framework/framework.ts'
import { attributeText } from '../../resources/format.ts'
import { type Constraint, patternOf } from '../definition/constraint.ts'

type AgentAttributes = Pick<Offer, 'attributes' | 'hostname'>

/**
 * An agent without the attribute never matches, whatever the operator. Every agent has `hostname`.
 */
export function meetsConstraints(
  { attributes = [], hostname }: AgentAttributes,
  constraints: readonly Constraint[],
) {
  return constraints.every(constraint => {
    const [name, operator, value] = constraint
    const texts = attributes.filter(it => it.name === name).map(it => attributeText(it, ','))
    if (name === 'hostname') texts.push(hostname)
    if (texts.length === 0) return false
    if (operator === 'EQUALS') return texts.includes(value)
    const pattern = patternOf(constraint)
    const matches = texts.some(text => pattern.matches(text))
    return operator === 'LIKE' ? matches : !matches
  })
}
