// How the instances of an app are spread over agents, racks or whatever else constraints name. They are counted once, so that a constraint
// costs the same with 10,000 instances as with one.

import type { Space } from '../../framework/packing.ts'
import { isTerminal } from '../../messages/status.ts'
import type { App } from '../model/app.ts'
import type { Instance } from '../model/instance.ts'
import { Groups } from './groups.ts'
import { type Site, siteOf, valueOf } from './site.ts'

/** Made anew for each app in a round of offers. */
export class Spread {
  readonly #sites: Site[]
  readonly #spaces: Iterable<Space>
  /** By field, then by value: how many instances there are. Values come in the order of their first instance. */
  readonly #counts = new Map<string, Map<string, number>>()
  #groups: Groups | undefined

  /**
   * `instances`: of one app, in all versions. `spaces`: agents that the app may have, for GROUP_BY. `OfferedAgents` has those of this round and
   * of earlier ones.
   */
  constructor(instances: Iterable<Instance>, spaces: Iterable<Space>) {
    this.#sites = Array.from(instances).filter(takesPlace)
    this.#spaces = spaces
  }

  get size(): number {
    return this.#sites.length
  }

  add(site: Site): void {
    this.#sites.push(site)
    for (const [field, counts] of this.#counts) count(counts, valueOf(site, field))
    this.#groups?.add(site)
  }

  counts(field: string): ReadonlyMap<string, number> {
    let counts = this.#counts.get(field)
    if (!counts) {
      this.#counts.set(field, (counts = new Map()))
      for (const site of this.#sites) count(counts, valueOf(site, field))
    }
    return counts
  }

  /**
   * Why GROUP_BY allows no new instance on this agent now. `hasRoom`: whether an agent meets the app's other needs. Of several GROUP_BY constraints,
   * the one with the fewest values comes first, since a rack has many hosts, and a host is in one rack.
   */
  uneven(
    { constraints, instances }: App,
    space: Space,
    hasRoom: (space: Space) => boolean,
  ): string | undefined {
    if (!this.#groups) {
      const [first, ...rest] = constraints
        .filter(([, operator]) => operator === 'GROUP_BY')
        .map(([field, , least = '']) => ({ field, least: Number(least) }))
        .map(grouping => ({ grouping, size: this.#valuesOf(grouping.field).size }))
        .toSorted((a, b) => a.size - b.size)
        .map(({ grouping }) => grouping)
      if (!first) return undefined
      this.#groups = new Groups([first, ...rest], this.#sites, this.#spaces)
    }
    return this.#groups.refusal(space, Math.max(1, instances - this.size), hasRoom)
  }

  #valuesOf(field: string): Set<string | undefined> {
    return new Set(Array.from(this.#spaces, space => valueOf(siteOf(space), field)))
  }
}

/**
 * Whether constraints count an instance. One that is being killed counts until it has ended. One that keeps volumes counts always, because
 * it comes back to them. One that was given up does not: its agent is lost, and something else has to take its place.
 */
const takesPlace = ({ goal, state, localVolumes }: Instance): boolean =>
  goal !== 'expunge' && (!isTerminal(state) || localVolumes.length > 0)

function count(counts: Map<string, number>, value: string | undefined): void {
  if (value !== undefined) counts.set(value, (counts.get(value) ?? 0) + 1)
}
