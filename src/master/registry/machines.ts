// Machines of the maintenance schedule. Each is DRAINING until an operator sets it to DOWN. All other machines are UP.

import type { MaintenanceSchedule, MaintenanceWindow } from '../../messages/agent.ts'
import type { MachineID, Unavailability } from '../../messages/values.ts'
import { RegistryError } from './registry-error.ts'

export interface Machine {
  readonly id: MachineID
  readonly mode: 'DRAINING' | 'DOWN'
  readonly unavailability: Unavailability
}

/** A key that is the same for all ids of a machine. Upper and lower case in host names do not matter. */
export function machineKey({ hostname = '', ip = '' }: MachineID): string {
  return `${hostname.toLowerCase()} ${ip}`
}

/**
 * The machine of a schedule that an agent runs on. A schedule names machines by host name, address or both; `agent` has both. If
 * it names the agent's machine in several ways, an entry that is DOWN wins.
 */
export function machineAt(
  machines: ReadonlyMap<string, Machine>,
  agent: MachineID,
): Machine | undefined {
  if (machines.size === 0) return undefined
  const { hostname, ip } = agent
  const named = [agent, { hostname }, { ip }].flatMap(id => machines.get(machineKey(id)) ?? [])
  return named.find(({ mode }) => mode === 'DOWN') ?? named[0]
}

/** A machine as messages to operators name it. */
export const machineText = (id: MachineID): string => `Machine '${JSON.stringify(id)}'`

export class Machines {
  #windows: readonly MaintenanceWindow[] = []
  readonly #machines = new Map<string, Machine>()

  get schedule(): MaintenanceSchedule {
    return { windows: [...this.#windows] }
  }

  /** All machines of the schedule, in its order. */
  get byKey(): ReadonlyMap<string, Machine> {
    return this.#machines
  }

  get down(): readonly MachineID[] {
    return [...this.#machines.values()].flatMap(({ id, mode }) => (mode === 'DOWN' ? id : []))
  }

  get size(): number {
    return this.#machines.size
  }

  of(id: MachineID): Machine | undefined {
    return this.#machines.get(machineKey(id))
  }

  /** Replaces the schedule. The new one must contain all machines that are DOWN. */
  update({ windows = [] }: MaintenanceSchedule): void {
    const scheduled = windows.flatMap(({ machine_ids: ids = [], unavailability }) =>
      ids.map(id => ({ id, unavailability })),
    )
    const keys = new Set(scheduled.map(({ id }) => machineKey(id)))
    const refusal = this.whyNotRemoved(keys)
    if (refusal !== undefined) throw new RegistryError(refusal)
    const down = new Set(this.down.map(machineKey))
    this.#windows = windows
    this.#machines.clear()
    for (const { id, unavailability } of scheduled) {
      const key = machineKey(id)
      this.#machines.set(key, { id, mode: down.has(key) ? 'DOWN' : 'DRAINING', unavailability })
    }
  }

  /** Why a schedule must not consist of only these machines; undefined if it may. */
  whyNotRemoved(left: ReadonlySet<string>): string | undefined {
    const missing = this.down.find(id => !left.has(machineKey(id)))
    return (
      missing && `${machineText(missing)} is deactivated and cannot be removed from the schedule`
    )
  }

  /** Sets machines to DOWN. */
  start(ids: readonly MachineID[]): void {
    const refusal = whyNotIn(this, ids, 'DRAINING')
    if (refusal !== undefined) throw new RegistryError(refusal)
    for (const id of ids) {
      const key = machineKey(id)
      this.#machines.set(key, { ...this.#machines.get(key)!, mode: 'DOWN' })
    }
  }

  /** Sets machines to UP, and removes them from the schedule. */
  stop(ids: readonly MachineID[]): void {
    const refusal = whyNotIn(this, ids, 'DOWN')
    if (refusal !== undefined) throw new RegistryError(refusal)
    const keys = new Set(ids.map(machineKey))
    for (const key of keys) this.#machines.delete(key)
    this.#windows = this.#windows.flatMap(window => {
      const left = (window.machine_ids ?? []).filter(id => !keys.has(machineKey(id)))
      return left.length > 0 ? { ...window, machine_ids: left } : []
    })
  }
}

/** Why these machines cannot leave this mode; undefined if they can. */
export function whyNotIn(
  machines: Machines,
  ids: readonly MachineID[],
  mode: Machine['mode'],
): string | undefined {
  for (const id of ids) {
    const machine = machines.of(id)
    if (!machine) return `${machineText(id)} is not part of a maintenance schedule`
    if (machine.mode === mode) continue
    const direction = mode === 'DRAINING' ? 'down' : 'up'
    return `${machineText(id)} is not in ${mode} mode and cannot be brought ${direction}`
  }
  return undefined
}
