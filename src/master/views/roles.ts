// Serializes roles. A role is listed if it has frameworks, reservations or a weight, and so are its
// ancestors. A role's resources also count for its ancestors.

import { runSteps, type Steps } from '../../base/steps.ts'
import { fromMilli } from '../../resources/milli.ts'
import { countRanges } from '../../resources/ranges.ts'
import type { Resources } from '../../resources/resources.ts'
import type { MasterContext } from '../state/context.ts'
import { frameworkView } from './frameworks.ts'
import { plainQuota } from './quota.ts'

/** Amounts by name: scalars in thousandths, ranges and sets by the number of their items. */
class Amounts {
  readonly scalars = new Map<string, number>()
  readonly #counts = new Map<string, number>()

  add(resources: Resources): void {
    for (const [name, milli] of resources.scalars()) {
      this.scalars.set(name, (this.scalars.get(name) ?? 0) + milli)
    }
    for (const { name, type } of resources.kinds()) {
      if (type === 'SCALAR') continue
      const count =
        type === 'RANGES' ? countRanges(resources.ranges(name)) : resources.items(name).length
      this.#counts.set(name, (this.#counts.get(name) ?? 0) + count)
    }
  }

  addAll(other: Amounts): void {
    for (const [name, milli] of other.scalars)
      this.scalars.set(name, (this.scalars.get(name) ?? 0) + milli)
    for (const [name, count] of other.#counts)
      this.#counts.set(name, (this.#counts.get(name) ?? 0) + count)
  }

  /** Names of which there is nothing are left out. */
  toJSON(): object {
    const scalars = [...this.scalars].map(([name, milli]) => [name, fromMilli(milli)] as const)
    return Object.fromEntries([...scalars, ...this.#counts].filter(([, amount]) => amount > 0))
  }
}

class Role {
  readonly frameworks: string[] = []
  readonly allocated = new Amounts()
  readonly offered = new Amounts()
  readonly reserved = new Amounts()
  /** Allocated or offered. */
  readonly resources = new Amounts()
  /** Reserved, or allocated without a reservation: what counts against a quota. */
  readonly consumed = new Amounts()
}

function* rolesOf(m: MasterContext): Steps<ReadonlyMap<string, Role>> {
  const roles = new Map<string, Role>()
  const role = (name: string): Role => {
    const known = roles.get(name)
    if (known) return known
    const made = new Role()
    roles.set(name, made)
    return made
  }
  const eachUp = (name: string, change: (role: Role) => void): void => {
    for (let at = name; at !== ''; at = at.slice(0, Math.max(0, at.lastIndexOf('/')))) {
      change(role(at))
    }
  }
  // Unreserved, non-revocable resources, which are most of all allocations. They are summed once per role, and not for each role above and each kind
  // of amount.
  const common = new Map<string, Amounts>()
  for (const framework of m.state.frameworks.values()) {
    for (const name of framework.roles) {
      eachUp(name, () => {})
      role(name).frameworks.push(framework.id)
    }
    for (const { role: name, resources } of frameworkView(framework).holders) {
      yield
      if (resources.isCommon) {
        let sum = common.get(name)
        if (!sum) common.set(name, (sum = new Amounts()))
        sum.add(resources)
        continue
      }
      const unreserved = resources.unreserved()
      eachUp(name, ({ allocated, resources: all, consumed }) => {
        allocated.add(resources)
        all.add(resources)
        consumed.add(unreserved)
      })
    }
    for (const { role: name, resources } of framework.offers.values()) {
      eachUp(name, ({ offered, resources: all }) => {
        offered.add(resources)
        all.add(resources)
      })
    }
  }
  for (const [name, sum] of common) {
    eachUp(name, ({ allocated, resources, consumed }) => {
      for (const amounts of [allocated, resources, consumed]) amounts.addAll(sum)
    })
  }
  for (const { total } of m.state.agents.values()) {
    if (total.isCommon) continue
    yield
    for (const [name, resources] of total.reservations()) {
      eachUp(name, ({ reserved, consumed }) => {
        reserved.add(resources)
        consumed.add(resources)
      })
    }
  }
  for (const [name, weight] of weights(m)) if (weight !== DEFAULT_WEIGHT) eachUp(name, () => {})
  for (const name of m.registryView.roleSettings.quotas.keys()) role(name)
  return roles
}

const DEFAULT_WEIGHT = 1

/** Weights by role. Weights that operators set at run time override `--weights`. */
const weights = ({ config, registryView }: MasterContext): ReadonlyMap<string, number> =>
  new Map([...config.weights, ...registryView.roleSettings.weights])

/** As `WeightInfo` of the v1 API. */
export const weightsOf = (m: MasterContext) =>
  Array.from(weights(m), ([role, weight]) => ({ role, weight }))

/** As in `/roles`. */
export function* rolesJson(m: MasterContext): Steps<object> {
  const roles = yield* rolesOf(m)
  const byRole = weights(m)
  return {
    roles: Array.from(roles, ([name, role]) => ({
      name,
      weight: byRole.get(name) ?? DEFAULT_WEIGHT,
      quota: { role: name, ...plainQuota(m, name), consumed: scalarsOnly(role.consumed) },
      resources: role.resources,
      allocated: role.allocated,
      offered: role.offered,
      reserved: role.reserved,
      frameworks: role.frameworks,
    })),
  }
}

const scalarsOnly = ({ scalars }: Amounts): object =>
  Object.fromEntries(
    [...scalars]
      .filter(([, milli]) => milli > 0)
      .map(([name, milli]) => [name, fromMilli(milli)] as const),
  )

/** As `Role` of the v1 API. */
export function roleEntries(m: MasterContext): object[] {
  const byRole = weights(m)
  return Array.from(runSteps(rolesOf(m)), ([name, { frameworks, resources }]) => ({
    name,
    weight: byRole.get(name) ?? DEFAULT_WEIGHT,
    frameworks: frameworks.map(value => ({ value })),
    resources: Object.entries(scalarsOnly(resources)).map(([resource, value]) => ({
      name: resource,
      type: 'SCALAR',
      scalar: { value },
    })),
  }))
}
