// The allocator's state of an agent: its total, allocated and free resources.

import type { Quantities } from '../../resources/quantities.ts'
import type { Kind } from '../../resources/kind.ts'
import { Resources } from '../../resources/resources.ts'
import { isStrictSubrole } from '../../resources/roles.ts'
import { commonScalars, NO_QUANTITIES } from './amounts.ts'
import type { AgentTraits } from './agent-constraints.ts'
import type { FrameworkRole } from './role-shares.ts'
import type { FrameworkOptions } from './types.ts'

/** The resources that a framework holds on an agent for one of its roles. */
export interface Holding extends FrameworkRole {
  /** Offers that the framework has not answered yet. */
  offered: Resources
  /** The resources that the tasks and executors of the framework use. */
  used: Resources
  /** Since when the framework has had unanswered offers, and since when it has used resources, without a break; in ms. */
  offeredSinceMs: number
  usedSinceMs: number
  /** Whether the framework's offers here are being reclaimed, because a role is below its share. */
  isReclaimed: boolean
}

export class AgentSlot {
  readonly id: string
  /**
   * The role below its fair share for which this agent's loans are being reclaimed. Nothing is lent
   * here meanwhile.
   */
  reclaimingFor: string | undefined
  /** A role that is served first in the next allocation, because the free resources were reclaimed for it. */
  reclaimedFor: string | undefined
  /** The agent's host name, attributes and domain. Frameworks choose agents by these. */
  traits: AgentTraits
  /** Whether the agent has GPUs. Such agents may be kept for frameworks that can use GPUs. */
  gpus!: boolean
  #inactiveReason: string | undefined
  #total!: Resources
  readonly #holdings: Holding[] = []
  /** Resources that frameworks hold: more than the total if the agent came back with fewer resources. */
  #held = Resources.empty
  /** Undefined: not computed yet. */
  #free: Resources | undefined
  #common: Quantities | undefined
  /** The names of the agent's own revocable resources. */
  #revocable!: ReadonlySet<string>

  constructor(id: string, total: Resources, traits: AgentTraits) {
    this.id = id
    this.traits = traits
    this.total = total
  }

  get total(): Resources {
    return this.#total
  }

  set total(total: Resources) {
    this.#total = total
    this.#revocable = new Set(
      total
        .revocable()
        .kinds()
        .map(({ name }) => name),
    )
    this.gpus = total.get('gpus') > 0
    const held = this.#holdings.flatMap(({ offered, used }) => [offered, used])
    this.#held = Resources.sum(held.map(resources => this.asOwned(resources)))
    this.#invalidateFree()
  }

  /** Why the agent is not offered; undefined if it is. */
  get inactiveReason(): string | undefined {
    return this.#inactiveReason
  }

  set inactiveReason(why: string | undefined) {
    this.#inactiveReason = why
    this.#invalidateFree()
  }

  get free(): Resources {
    this.#free ??= this.#held === this.#total ? Resources.empty : this.#total.subtract(this.#held)
    return this.#free
  }

  /** The free scalars that are neither reserved nor revocable; nothing if the agent is not offered. */
  get freeCommon(): Quantities {
    this.#common ??= this.#inactiveReason === undefined ? commonScalars(this.free) : NO_QUANTITIES
    return this.#common
  }

  get holdings(): Iterable<Holding> {
    return this.#holdings
  }

  holding({ role, frameworkId }: FrameworkRole): Holding | undefined {
    return this.#holdings.find(other => other.frameworkId === frameworkId && other.role === role)
  }

  /** Adds to or subtracts from a framework's offered or used resources. */
  change(
    member: FrameworkRole,
    column: 'offered' | 'used',
    resources: Resources,
    sign: 1 | -1,
    nowMs: number,
  ): void {
    let holding = this.holding(member)
    if (!holding) {
      const { role, frameworkId } = member
      const none = Resources.empty
      const sinceMs = { offeredSinceMs: 0, usedSinceMs: 0 }
      holding = { role, frameworkId, offered: none, used: none, ...sinceMs, isReclaimed: false }
      this.#holdings.push(holding)
    }
    if (column === 'offered') {
      if (holding.offered.isEmpty) holding.offeredSinceMs = nowMs
      holding.offered = changed(holding.offered, resources, sign)
      if (holding.offered.isEmpty) holding.isReclaimed = false
    } else {
      if (holding.used.isEmpty) holding.usedSinceMs = nowMs
      holding.used = changed(holding.used, resources, sign)
    }
    if (holding.offered.isEmpty && holding.used.isEmpty) {
      this.#holdings.splice(this.#holdings.indexOf(holding), 1)
    }
    this.#held = changed(this.#held, this.asOwned(resources), sign)
    this.#invalidateFree()
  }

  /** Whether revocable resources of this name belong to others, who have lent them. */
  isLent(name: string): boolean {
    return !this.#revocable.has(name)
  }

  /** Those scalars of the resources that are lent. */
  lentPart(resources: Resources): Quantities {
    if (resources.isCommon) return NO_QUANTITIES
    return resources
      .revocable()
      .filter(({ name }) => this.isLent(name))
      .scalars()
  }

  /** Converts lent resources back to non-revocable: they are revocable only for the borrower. */
  asOwned(resources: Resources): Resources {
    if (resources.isCommon || resources.revocable().isEmpty) return resources
    return Resources.of(
      resources.list().map(resource => {
        if (!resource.revocable || !this.isLent(resource.name)) return resource
        const { revocable: _, ...rest } = resource
        return rest
      }),
    )
  }

  /** Free resources that a framework may have for a role: unreserved ones, and those reserved for the role or a role above it. */
  offerable(role: string, options: FrameworkOptions): Resources {
    const { free } = this
    if (this.#total.isCommon) return free
    const offerable = free.filter(kind => !kind.shared && isOfferable(kind, role, options))
    if (offerable.isEmpty || !options.takesShared) return offerable
    // A shared volume is offered beside free resources, also while others use it.
    return offerable.add(this.#total.shared().filter(kind => isOfferable(kind, role, options)))
  }

  #invalidateFree(): void {
    this.#free = undefined
    this.#common = undefined
  }
}

/** Whether a framework may have this kind of resource for a role: it is unreserved, or reserved for the role or a role above it. */
export function isOfferable(kind: Kind, role: string, options: FrameworkOptions): boolean {
  const { isReserved, reservationRole, reservations } = kind
  if (isReserved && role !== reservationRole && !isStrictSubrole(role, reservationRole))
    return false
  if (kind.revocable && !options.takesRevocable) return false
  return (!kind.shared || options.takesShared) && (reservations.length < 2 || options.takesRefined)
}

function changed(sum: Resources, resources: Resources, sign: 1 | -1): Resources {
  if (sign === 1) return sum.add(resources)
  return sum === resources ? Resources.empty : sum.subtract(resources)
}
