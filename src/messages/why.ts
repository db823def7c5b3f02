// The master's explanation of which resources it offers to a framework or role, and why it
// withholds the others.

import * as v from 'valibot'
import { double, mapOf, message, optional, text, unsigned } from './schema.ts'

/** Amounts by the name of the resource. */
const Amounts = mapOf(double)

export const WhyOffered = message({
  framework_id: text,
  /** The framework's name. */
  framework: text,
  role: text,
  agents: unsigned,
  resources: Amounts,
})
export type WhyOffered = v.InferOutput<typeof WhyOffered>

export const WhyReason = message({
  /** For programs. */
  code: text,
  /** For people, in a sentence. */
  reason: text,
  framework_id: optional(text),
  framework: optional(text),
  role: optional(text),
  /** Number of agents to which the reason applies. */
  agents: unsigned,
  /** Amounts of resources that are not offered for this reason. */
  amounts: Amounts,
  /** When the reason ends by itself, in seconds since the epoch. */
  until: optional(double),
  /** Remedy for the reason. */
  remedy: optional(text),
})
export type WhyReason = v.InferOutput<typeof WhyReason>

export const Why = message({
  /** Subject of the question, in words. */
  about: text,
  /** Number of agents that were looked at. */
  agents: unsigned,
  offered: v.array(WhyOffered),
  /** The most important reason comes first. */
  reasons: v.array(WhyReason),
  /** Number of further frameworks that match the question, but were not examined. */
  more_frameworks: optional(unsigned),
})
export type Why = v.InferOutput<typeof Why>
