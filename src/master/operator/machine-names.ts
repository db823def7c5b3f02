// Resolves the machine ids in an operator's request against the schedule. Either may name a machine
// by host name, IP address or both.

import type { MachineID } from '../../messages/values.ts'
import { type Machine, machineAt, machineKey, machineText } from '../registry/machines.ts'

export class MachineNames {
  readonly #scheduled: ReadonlyMap<string, Machine>
  readonly #machines: ByName
  readonly #agents: ByName

  /** `agents`: the machines of all registered agents, each with both names. */
  constructor(scheduled: ReadonlyMap<string, Machine>, agents: readonly MachineID[]) {
    this.#scheduled = scheduled
    this.#machines = new ByName([...scheduled.values()].map(({ id }) => id))
    this.#agents = new ByName(agents)
  }

  /** The same machines as the schedule names them, or why one of them cannot be identified. */
  inSchedule(ids: readonly MachineID[]): readonly MachineID[] | string {
    const found: MachineID[] = []
    const seen = new Set<string>()
    for (const id of ids) {
      const [resolved, ...others] = this.#resolve(id)
      if (others.length > 0) {
        const all = [resolved!, ...others].map(other => JSON.stringify(other)).join(', ')
        return `${machineText(id)} matches several machines in the schedule: ${all}`
      }
      if (!resolved) {
        return this.validatePair(id) ?? `${machineText(id)} is not part of a maintenance schedule`
      }
      const key = machineKey(resolved)
      if (seen.has(key)) return `${machineText(id)} appears more than once`
      seen.add(key)
      found.push(resolved)
    }
    return found
  }

  /** Why a name and an address cannot belong to one machine, as far as the agents tell; undefined if they can. */
  validatePair(id: MachineID): string | undefined {
    if (this.#scheduled.has(machineKey(id))) return undefined
    const known = this.#agents.matching(id)
    const [other] = known
    if (!other || known.some(agent => isCompatible(id, agent))) return undefined
    return `${machineText(id)} has a host name and an IP address of different machines; a registered agent has ${JSON.stringify(other)}`
  }

  #resolve(id: MachineID): readonly MachineID[] {
    const same = this.#scheduled.get(machineKey(id))
    if (same) return [same.id]
    const resolved = new Map<string, MachineID>()
    const add = (each: MachineID): unknown => resolved.set(machineKey(each), each)
    for (const machine of this.#machines.matching(id)) if (isCompatible(id, machine)) add(machine)
    // Only a registered agent shows that a host name and an address belong to the same machine.
    for (const agent of this.#agents.matching(id)) {
      const machine = isCompatible(id, agent) ? machineAt(this.#scheduled, agent) : undefined
      if (machine) add(machine.id)
    }
    return [...resolved.values()]
  }
}

/** Whether two machine ids agree in the fields that both have. */
function isCompatible(one: MachineID, other: MachineID): boolean {
  const hasName = one.hostname && other.hostname
  if (hasName && one.hostname!.toLowerCase() !== other.hostname!.toLowerCase()) return false
  return !(one.ip && other.ip) || one.ip === other.ip
}

/** Machines by host name and by address. */
class ByName {
  readonly #byName = new Map<string, MachineID[]>()

  constructor(machines: readonly MachineID[]) {
    for (const machine of machines) {
      for (const key of keysOf(machine)) {
        const known = this.#byName.get(key)
        if (known) known.push(machine)
        else this.#byName.set(key, [machine])
      }
    }
  }

  /** Machines with the host name or the address of `id`. */
  matching(id: MachineID): readonly MachineID[] {
    return keysOf(id).flatMap(key => this.#byName.get(key) ?? [])
  }
}

const keysOf = ({ hostname, ip }: MachineID): readonly string[] => [
  ...(hostname ? [machineKey({ hostname })] : []),
  ...(ip ? [machineKey({ ip })] : []),
]
