// The allocator's state, and the updates that keep its parts consistent.

import type { Resources } from '../../resources/resources.ts'
import { Accounts } from './accounts.ts'
import type { AgentSlot } from './agent-slot.ts'
import { addTo, commonScalars, NO_QUANTITIES } from './amounts.ts'
import type { Quantities } from '../../resources/quantities.ts'
import type { FrameworkSlot } from './framework-slot.ts'
import { Headroom } from './headroom.ts'
import { RoleShares, type FrameworkRole } from './role-shares.ts'
import type { AllocatorOptions, FrameworkOptions } from './types.ts'

export class AllocatorState {
  readonly options: AllocatorOptions
  readonly agents = new Map<string, AgentSlot>()
  readonly frameworks = new Map<string, FrameworkSlot>()
  readonly shares: RoleShares
  readonly accounts = new Accounts()
  readonly headroom = new Headroom()
  /** Agents on which something has changed since the last allocation. */
  readonly changed = new Set<AgentSlot>()
  /** Agents with lent resources. May still contain agents whose loans have ended. */
  readonly lenders = new Set<AgentSlot>()
  readonly #lent = new Map<string, Map<string, number>>()
  /** Number of frameworks that set their own minimum for offers, and of those that take revocable resources. */
  customMinimumCount = 0
  borrowerCount = 0
  /** The time of the allocation that runs now. */
  atMs: number | undefined
  /** Top-level roles that got less than was free, because of their limits. */
  readonly limited = new Set<string>()

  constructor(options: AllocatorOptions) {
    this.options = options
    this.shares = new RoleShares(() => this.now(), options.weights)
  }

  /** In ms. The time is frozen during an allocation. */
  now(): number {
    return this.atMs ?? this.options.now()
  }

  /** Counts resources that a framework gets (`sign` 1) or gives back (-1). */
  record(
    agent: AgentSlot,
    member: FrameworkRole,
    column: 'offered' | 'used',
    resources: Resources,
    sign: 1 | -1,
  ): void {
    agent.change(member, column, resources, sign, this.now())
    this.shares.change(member, column, resources.scalars(), sign)
    this.#account(agent, member.role, column, resources, sign)
  }

  /** Loans of a role, without the roles below it. */
  lentTo(role: string): Quantities {
    return this.#lent.get(role) ?? NO_QUANTITIES
  }

  /** Counts offered resources as used. */
  use(agent: AgentSlot, member: FrameworkRole, resources: Resources): void {
    this.record(agent, member, 'offered', resources, -1)
    this.record(agent, member, 'used', resources, 1)
  }

  /** Changes an agent's total resources; undefined: the agent is removed. */
  setTotal(agent: AgentSlot, before: Resources | undefined, now: Resources | undefined): void {
    this.shares.changeTotal(before?.scalars() ?? new Map(), now?.scalars() ?? new Map())
    for (const [resources, sign] of [
      [before, -1],
      [now, 1],
    ] as const) {
      if (!resources || resources.isCommon) continue
      for (const [role, reserved] of resources.reservations()) {
        this.accounts.change(role, 'reserved', reserved.scalars(), sign)
      }
    }
    if (now) agent.total = now
    this.changed.add(agent)
  }

  removeAgent(agent: AgentSlot): void {
    this.agents.delete(agent.id)
    this.changed.delete(agent)
    this.lenders.delete(agent)
    this.headroom.remove(agent)
  }

  /** `sign`: 1 to add a framework's options to the counts, -1 to remove them. */
  countOptions({ minimum, takesRevocable }: FrameworkOptions, sign: 1 | -1): void {
    if (minimum.size > 0) this.customMinimumCount += sign
    if (takesRevocable) this.borrowerCount += sign
  }

  #account(
    agent: AgentSlot,
    role: string,
    column: 'offered' | 'used',
    resources: Resources,
    sign: 1 | -1,
  ): void {
    this.accounts.change(role, column, commonScalars(resources), sign)
    const lent = agent.lentPart(resources)
    if (lent.size === 0) return
    this.accounts.change(role, 'lent', lent, sign)
    this.lenders.add(agent)
    const sum = this.#lent.get(role) ?? new Map<string, number>()
    addTo(sum, lent, sign)
    if (sum.size > 0) this.#lent.set(role, sum)
    else this.#lent.delete(role)
  }
}
