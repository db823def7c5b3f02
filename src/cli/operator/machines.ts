// Machines in the maintenance schedule. Pure, except for reading the time zone.

import { formatDuration } from '../../base/duration.ts'
import type { MaintenanceWindow } from '../../messages/agent.ts'
import { durationMs, type MachineID } from '../../messages/values.ts'
import type { ListedAgent } from '../client/agents.ts'
import { resolveOne, type Naming } from '../client/match.ts'
import { clean } from '../shell/table.ts'
import { localTime } from '../shell/time.ts'

const MACHINES: Naming<MachineID> = {
  kind: 'machine',
  idOf: ({ hostname = '', ip = '' }) => `${hostname}/${ip}`,
  namesOf: ({ hostname = '', ip = '' }) => [hostname, ip].filter(name => name !== ''),
  hint: 'Use the full host name.',
}

/**
 * Resolves a name to a scheduled machine or an agent's machine. Unknown names are accepted: the
 * agent may not have registered yet.
 */
export function resolveMachine(
  query: string,
  agents: readonly Pick<ListedAgent, 'hostname' | 'pid'>[],
  scheduled: readonly MachineID[],
): MachineID {
  const known = agents.map(({ hostname, pid }) => ({
    hostname,
    ip: pid.slice(pid.indexOf('@') + 1, pid.lastIndexOf(':')),
  }))
  const found = resolveOne(query, scheduled, MACHINES) ?? resolveOne(query, known, MACHINES)
  return found ?? (/^[\d.]+$|:/.test(query) ? { ip: query } : { hostname: query })
}

export const nameOf = ({ hostname, ip }: MachineID): string => hostname || ip || '?'

const isSame = (one: MachineID, other: MachineID): boolean =>
  (one.hostname ?? '').toLowerCase() === (other.hostname ?? '').toLowerCase() && one.ip === other.ip

/** The schedule without these machines, and without windows that are then empty. */
export const withoutMachines = (
  windows: readonly MaintenanceWindow[],
  machines: readonly MachineID[],
): MaintenanceWindow[] =>
  windows.flatMap(({ machine_ids: ids = [], ...window }) => {
    const left = ids.filter(id => !machines.some(machine => isSame(machine, id)))
    return left.length > 0 ? [{ ...window, machine_ids: left }] : []
  })

/** `Tue 2026-12-22 22:00 CET for 2hrs: host-7, host-8`. */
export function windowText({ machine_ids: ids = [], unavailability }: MaintenanceWindow): string {
  const { start, duration } = unavailability
  const long = duration ? `for ${formatDuration(durationMs(duration))}` : 'until it is stopped'
  const names = clean(ids.map(nameOf).join(', '))
  return `${localTime(start.nanoseconds / 1e6)} ${long}: ${names}\n`
}
