// Quota and weights of roles, as operators set them and as the registry keeps them.

import type * as v from 'valibot'
import { Resource } from './resource.ts'
import { double, flag, mapOf, message, optional, repeated, text } from './schema.ts'
import { LimitScalar } from './values.ts'

/**
 * The quota of a top-level role, which holds for the role and all roles below it. A resource without a limit is unlimited. `lend` is not in Mesos. If
 * it is false, the unused part of the guarantee stays idle; otherwise that part is lent to other roles.
 */
export const QuotaConfig = message({
  role: text,
  guarantees: mapOf(LimitScalar),
  limits: mapOf(LimitScalar),
  lend: optional(flag),
})
export type QuotaConfig = v.InferOutput<typeof QuotaConfig>

/** The older form of a quota: the guarantee is also the limit. */
export const QuotaRequest = message({
  force: optional(flag),
  role: optional(text),
  guarantee: repeated(Resource),
})
export type QuotaRequest = v.InferOutput<typeof QuotaRequest>

/** A role with a weight of 2 gets twice the share of one with a weight of 1. */
export const WeightInfo = message({ role: optional(text), weight: double })
export type WeightInfo = v.InferOutput<typeof WeightInfo>
