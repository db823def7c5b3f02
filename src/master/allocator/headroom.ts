// Headroom: the free resources that each agent holds back for unmet quota guarantees.
//
// Only the sum matters for a guarantee, but a task needs its resources on one agent. So the
// headroom is concentrated on few agents, and moves to them as they become free.

import { covers, type Quantities, subtractQuantities } from '../../resources/quantities.ts'
import type { AgentSlot } from './agent-slot.ts'
import { addTo, least, NOTHING, sizeIn } from './amounts.ts'

/** How many agents `#attract` searches for smaller pieces of headroom to merge. */
const LOOKED_AT = 32

export class Headroom {
  readonly #kept = new Map<AgentSlot, Quantities>()
  readonly #sum = new Map<string, number>()
  /** Names of resources of which every free amount is kept as headroom already. Only agents that change can have more of them. */
  readonly #exhausted = new Set<string>()

  /** Free resources of an agent that are kept for guarantees. */
  of(agent: AgentSlot): Quantities {
    return this.#kept.get(agent) ?? NOTHING
  }

  /** Resources that all agents together keep for guarantees. */
  get sum(): Quantities {
    return this.#sum
  }

  /** Resources that these agents keep together. */
  on(isMeant: (agent: AgentSlot) => boolean): Quantities {
    const sum = new Map<string, number>()
    for (const [agent, kept] of this.#kept) if (isMeant(agent)) addTo(sum, kept, 1)
    return sum
  }

  /** Reduces the agent's headroom by amounts that were granted out of it. */
  took(agent: AgentSlot, amounts: Quantities): void {
    const kept = this.#kept.get(agent)
    if (kept) this.#keep(agent, subtractQuantities(kept, amounts))
  }

  forget(agent: AgentSlot): void {
    this.#keep(agent, NOTHING)
  }

  /**
   * Holds back `required`, or all that is free. `changed`: agents whose free resources have
   * changed. Returns the agents that released headroom, which can now be offered.
   */
  settle(
    wanted: Quantities,
    changed: Iterable<AgentSlot>,
    all: Iterable<AgentSlot>,
  ): ReadonlySet<AgentSlot> {
    const released = new Set<AgentSlot>()
    if (wanted.size === 0 && this.#kept.size === 0) return released
    for (const agent of changed) {
      const kept = this.#kept.get(agent)
      if (kept) this.#keep(agent, least(kept, agent.freeForAll))
    }
    const surplus = subtractQuantities(this.#sum, wanted)
    if (surplus.size > 0) this.#release(surplus, released)
    const missing = subtractQuantities(wanted, this.#sum)
    for (const name of this.#exhausted) if (!missing.has(name)) this.#exhausted.delete(name)
    if (missing.size > 0) {
      const isKnown = [...missing.keys()].every(name => this.#exhausted.has(name))
      this.#gather(missing, isKnown ? changed : all)
    }
    for (const agent of changed) this.#attract(agent, released)
    return released
  }

  #keep(agent: AgentSlot, amounts: Quantities): void {
    addTo(this.#sum, this.of(agent), -1)
    addTo(this.#sum, amounts, 1)
    if (amounts.size > 0) this.#kept.set(agent, amounts)
    else this.#kept.delete(agent)
  }

  #release(surplus: Quantities, released: Set<AgentSlot>): void {
    let left = surplus
    const smallestFirst = [...this.#kept].sort(
      ([, a], [, b]) => sizeIn(a, this.#sum) - sizeIn(b, this.#sum),
    )
    for (const [agent, kept] of smallestFirst) {
      if (left.size === 0) return
      const part = least(kept, left)
      if (part.size === 0) continue
      this.#keep(agent, subtractQuantities(kept, part))
      left = subtractQuantities(left, part)
      released.add(agent)
    }
  }

  /** Adds `missing` to the headroom, starting with the agents that have most of it free. */
  #gather(missing: Quantities, agents: Iterable<AgentSlot>): void {
    const found: { readonly agent: AgentSlot; readonly size: number }[] = []
    for (const agent of agents) {
      const size = sizeIn(agent.freeForAll, missing)
      if (size > 0) found.push({ agent, size })
    }
    found.sort((a, b) => b.size - a.size)
    let left = missing
    for (const { agent } of found) {
      if (left.size === 0) return
      const kept = this.of(agent)
      const part = least(subtractQuantities(agent.freeForAll, kept), left)
      if (part.size === 0) continue
      const sum = new Map(kept)
      addTo(sum, part, 1)
      this.#keep(agent, sum)
      left = subtractQuantities(left, part)
    }
    for (const name of left.keys()) this.#exhausted.add(name)
  }

  /**
   * Moves headroom from agents that hold less of it to this agent, as far as it has free resources.
   */
  #attract(agent: AgentSlot, released: Set<AgentSlot>): void {
    let looked = 0
    for (const [other, piece] of this.#kept) {
      if (looked++ === LOOKED_AT) return
      const kept = this.#kept.get(agent)
      if (!kept) return
      if (other === agent || !covers(kept, piece)) continue
      const part = least(piece, subtractQuantities(agent.freeForAll, kept))
      if (part.size === 0) continue
      const sum = new Map(kept)
      addTo(sum, part, 1)
      this.#keep(other, subtractQuantities(piece, part))
      this.#keep(agent, sum)
      released.add(other)
    }
  }
}
