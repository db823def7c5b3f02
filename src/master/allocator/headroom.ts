// Headroom: the free resources that each agent holds back for unmet quota guarantees.
//
// Only the sum matters for a guarantee, but a task needs its resources on one agent. So the
// headroom is concentrated on few agents, and moves to them as they become free.

import { covers, type Quantities, subtractQuantities } from '../../resources/quantities.ts'
import type { AgentSlot } from './agent-slot.ts'
import { addTo, minAmounts, NO_QUANTITIES, relativeSize } from './amounts.ts'

/** How many agents `#consolidate` searches for smaller pieces of headroom to merge. */
const MAX_MERGE_CANDIDATES = 32

export class Headroom {
  readonly #byAgent = new Map<AgentSlot, Quantities>()
  readonly #sum = new Map<string, number>()
  /** Names of resources of which every free amount is kept as headroom already. Only agents that change can have more of them. */
  readonly #exhausted = new Set<string>()

  /** Free resources of an agent that are held back for guarantees. */
  of(agent: AgentSlot): Quantities {
    return this.#byAgent.get(agent) ?? NO_QUANTITIES
  }

  /** Resources that all agents together keep for guarantees. */
  get sum(): Quantities {
    return this.#sum
  }

  /** Resources that these agents keep together. */
  on(includes: (agent: AgentSlot) => boolean): Quantities {
    const sum = new Map<string, number>()
    for (const [agent, held] of this.#byAgent) if (includes(agent)) addTo(sum, held, 1)
    return sum
  }

  /** Reduces the agent's headroom by amounts that were granted out of it. */
  consume(agent: AgentSlot, amounts: Quantities): void {
    const held = this.#byAgent.get(agent)
    if (held) this.#set(agent, subtractQuantities(held, amounts))
  }

  remove(agent: AgentSlot): void {
    this.#set(agent, NO_QUANTITIES)
  }

  /**
   * Holds back `required`, or all that is free. `changed`: agents whose free resources have
   * changed. Returns the agents that released headroom, which can now be offered.
   */
  settle(
    required: Quantities,
    changed: Iterable<AgentSlot>,
    all: Iterable<AgentSlot>,
  ): ReadonlySet<AgentSlot> {
    const released = new Set<AgentSlot>()
    if (required.size === 0 && this.#byAgent.size === 0) return released
    for (const agent of changed) {
      const held = this.#byAgent.get(agent)
      if (held) this.#set(agent, minAmounts(held, agent.freeCommon))
    }
    const surplus = subtractQuantities(this.#sum, required)
    if (surplus.size > 0) this.#release(surplus, released)
    const missing = subtractQuantities(required, this.#sum)
    for (const name of this.#exhausted) if (!missing.has(name)) this.#exhausted.delete(name)
    if (missing.size > 0) {
      const isKnown = [...missing.keys()].every(name => this.#exhausted.has(name))
      this.#gather(missing, isKnown ? changed : all)
    }
    for (const agent of changed) this.#consolidate(agent, released)
    return released
  }

  #set(agent: AgentSlot, amounts: Quantities): void {
    addTo(this.#sum, this.of(agent), -1)
    addTo(this.#sum, amounts, 1)
    if (amounts.size > 0) this.#byAgent.set(agent, amounts)
    else this.#byAgent.delete(agent)
  }

  #release(surplus: Quantities, released: Set<AgentSlot>): void {
    let left = surplus
    const smallestFirst = [...this.#byAgent].sort(
      ([, a], [, b]) => relativeSize(a, this.#sum) - relativeSize(b, this.#sum),
    )
    for (const [agent, held] of smallestFirst) {
      if (left.size === 0) return
      const part = minAmounts(held, left)
      if (part.size === 0) continue
      this.#set(agent, subtractQuantities(held, part))
      left = subtractQuantities(left, part)
      released.add(agent)
    }
  }

  /** Adds `missing` to the headroom, starting with the agents that have most of it free. */
  #gather(missing: Quantities, agents: Iterable<AgentSlot>): void {
    const found: { readonly agent: AgentSlot; readonly size: number }[] = []
    for (const agent of agents) {
      const size = relativeSize(agent.freeCommon, missing)
      if (size > 0) found.push({ agent, size })
    }
    found.sort((a, b) => b.size - a.size)
    let left = missing
    for (const { agent } of found) {
      if (left.size === 0) return
      const held = this.of(agent)
      const part = minAmounts(subtractQuantities(agent.freeCommon, held), left)
      if (part.size === 0) continue
      const sum = new Map(held)
      addTo(sum, part, 1)
      this.#set(agent, sum)
      left = subtractQuantities(left, part)
    }
    for (const name of left.keys()) this.#exhausted.add(name)
  }

  /**
   * Moves headroom from agents that hold less of it to this agent, as far as it has free resources.
   */
  #consolidate(agent: AgentSlot, released: Set<AgentSlot>): void {
    let visited = 0
    for (const [other, piece] of this.#byAgent) {
      if (visited++ === MAX_MERGE_CANDIDATES) return
      const held = this.#byAgent.get(agent)
      if (!held) return
      if (other === agent || !covers(held, piece)) continue
      const part = minAmounts(piece, subtractQuantities(agent.freeCommon, held))
      if (part.size === 0) continue
      const sum = new Map(held)
      addTo(sum, part, 1)
      this.#set(other, subtractQuantities(piece, part))
      this.#set(agent, sum)
      released.add(other)
    }
  }
}
