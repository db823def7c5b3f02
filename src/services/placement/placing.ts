// Inputs of a placement, other than the app and the offer.

import type { Random } from '../../base/random.ts'
import type { Instance } from '../model/instance.ts'
import type { Spread } from './spread.ts'

/** Settings of the whole service, for apps that say nothing else. */
export interface Defaults {
  /** `--default_accepted_resource_roles`. Absent: reserved and unreserved resources. */
  readonly acceptedResourceRoles?: readonly string[]
  /** `--env_vars_prefix`, for `PORT`, `HOST` and the like. */
  readonly environmentPrefix?: string
  /** Principal of the framework, which reservations and volumes name. */
  readonly principal?: string
  /** `--draining_seconds`, in milliseconds: for how long before maintenance an agent gets nothing new. Default 0. */
  readonly drainingMs?: number
  /** `--shutdown_delay`, in milliseconds. Default 0. */
  readonly shutdownDelayMs?: number
}

export interface Placing {
  /** The app's instances, for its constraints. */
  readonly instances: Spread
  /** A resting instance, which gets its next task where its volumes are. Absent: a new one. */
  readonly resumed?: Instance
  /** Whether the app's group has `enforceRole`. */
  readonly enforcesRole?: boolean
  /** For the ids of new instances, and for their ports. */
  readonly random: Random
  readonly nowMs: number
  readonly defaults: Defaults
}
