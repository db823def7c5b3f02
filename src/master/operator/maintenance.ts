// Planned maintenance: operators schedule when machines are unavailable, take them down, and bring them up again. Offers of
// scheduled machines contain that time, and frameworks that use these machines get inverse offers.

import type { MaintenanceSchedule } from '../../messages/agent.ts'
import { whyTooLarge } from '../../messages/size.ts'
import type { MachineID } from '../../messages/values.ts'
import { shutDownIfMachineDown } from '../agents/agents.ts'
import { MachineNames } from './machine-names.ts'
import { type OperatorResult, conflict, DONE, invalid } from './result.ts'
import type { MasterContext } from '../state/context.ts'
import { rescindOffer } from '../offers/offers.ts'
import { type Machine, machineAt, machineKey, whyNotIn } from '../registry/machines.ts'
import type { Cause, Operation } from '../registry/operations.ts'
import { sameJson } from '../validation/task.ts'
import { scheduleInverseOffers, rescindInverseOffers } from '../offers/inverse-offers.ts'
import { validateMachines, validateSchedule } from '../validation/schedule.ts'

const CONCURRENT_CHANGE = conflict('The maintenance schedule was changed concurrently')

export async function updateSchedule(
  m: MasterContext,
  schedule: MaintenanceSchedule,
  cause: Cause,
): Promise<OperatorResult> {
  const { machines } = m.registryView
  const keys = new Set(
    (schedule.windows ?? []).flatMap(({ machine_ids: ids = [] }) => ids.map(machineKey)),
  )
  const tooLarge = whyTooLarge('schedule', schedule)
  const why =
    (tooLarge && `The schedule ${tooLarge}`) ??
    validateSchedule(schedule) ??
    machines.whyNotRemoved(keys) ??
    validatePairs(m, schedule)
  if (why !== undefined) return invalid(why)
  return change(m, { type: 'update_maintenance_schedule', schedule, cause })
}

const namesOf = ({ registryView, state }: MasterContext): MachineNames =>
  new MachineNames(
    registryView.machines.byKey,
    [...state.agents.values()].map(({ machine }) => machine),
  )

function validatePairs(m: MasterContext, { windows = [] }: MaintenanceSchedule) {
  const names = namesOf(m)
  for (const { machine_ids: ids = [] } of windows) {
    for (const id of ids) {
      const why = names.validatePair(id)
      if (why !== undefined) return why
    }
  }
  return undefined
}

/** Sets machines to DOWN. Their agents are told to shut down, and the tasks there are gone. */
export async function startMaintenance(
  m: MasterContext,
  requested: readonly MachineID[],
  cause: Cause,
): Promise<OperatorResult> {
  const ids = inMode(m, requested, 'DRAINING')
  if (typeof ids === 'string') return invalid(ids)
  const result = await change(m, { type: 'start_maintenance', machine_ids: [...ids], cause })
  if (result !== DONE) return result
  const keys = new Set(ids.map(machineKey))
  const { byKey } = m.registryView.machines
  const agents = [...m.state.agents.values()].filter(agent => {
    const machine = machineAt(byKey, agent.machine)
    return machine && keys.has(machineKey(machine.id))
  })
  // Finding no agent is normal if the agent was stopped before, but it may also mean that the machine's name is wrong.
  if (agents.length === 0)
    m.log.warn({ machines: ids }, 'no agent is registered on machines that are down')
  await Promise.all(agents.map(agent => shutDownIfMachineDown(m, agent)))
  return DONE
}

/** These machines as the schedule names them, if all of them are in this mode; otherwise why not. */
function inMode(
  m: MasterContext,
  requested: readonly MachineID[],
  mode: Machine['mode'],
): readonly MachineID[] | string {
  const why = validateMachines(requested)
  if (why !== undefined) return why
  const ids = namesOf(m).inSchedule(requested)
  if (typeof ids === 'string') return ids
  return whyNotIn(m.registryView.machines, ids, mode) ?? ids
}

export async function stopMaintenance(
  m: MasterContext,
  requested: readonly MachineID[],
  cause: Cause,
): Promise<OperatorResult> {
  const ids = inMode(m, requested, 'DOWN')
  if (typeof ids === 'string') return invalid(ids)
  return change(m, { type: 'stop_maintenance', machine_ids: [...ids], cause })
}

/** Writes a change, then rescinds offers and inverse offers of changed machines, so that frameworks see the change immediately. */
async function change(m: MasterContext, operation: Operation): Promise<OperatorResult> {
  const before = new Map(m.registryView.machines.byKey)
  if (!(await m.registry(operation))) return CONCURRENT_CHANGE
  const after = m.registryView.machines.byKey
  for (const agent of m.state.agents.values()) {
    const [was, is] = [machineAt(before, agent.machine), machineAt(after, agent.machine)]
    if (was?.mode === is?.mode && sameJson(was?.unavailability, is?.unavailability)) continue
    for (const offer of [...agent.offers.values()]) rescindOffer(m, offer)
    rescindInverseOffers(m, agent)
  }
  m.log.info({ operation: operation.type, machines: after.size }, 'maintenance changed')
  scheduleInverseOffers(m)
  m.changed()
  return DONE
}

/** As in Mesos' `maintenance::ClusterStatus`. Contains frameworks' answers since this master was elected. */
export function maintenanceStatus(m: MasterContext): object {
  const { machines } = m.registryView
  const statuses = new Map<string, object[]>()
  for (const [key, { mode }] of machines.byKey) if (mode === 'DRAINING') statuses.set(key, [])
  for (const { machine, inverseOffers } of m.state.agents.values()) {
    const scheduled = machineAt(machines.byKey, machine)
    const answers = scheduled && statuses.get(machineKey(scheduled.id))
    if (!answers) continue
    for (const [framework, { status, atMs }] of inverseOffers) {
      if (status === 'UNKNOWN') continue
      const timestamp = { nanoseconds: Math.round(atMs) * 1_000_000 }
      answers.push({ framework_id: { value: framework }, status, timestamp })
    }
  }
  return {
    draining_machines: [...statuses].map(([key, list]) => ({
      id: machines.byKey.get(key)!.id,
      statuses: list,
    })),
    down_machines: [...machines.down],
  }
}
