// All volumes of a cluster: the master's holdings, merged with what the scheduler of services
// knows. Only the scheduler knows names, and volumes on agents that are unreachable or gone.

import { messageOf, UserError } from '../../base/errors.ts'
import { flag } from '../../base/flags.ts'
import { type Holding, Holdings } from '../../messages/holding.ts'
import { findLeader, type Masters, type Server } from '../client/caller.ts'
import { readFromMaster } from '../client/request.ts'
import { findMarathon } from '../client/scheduler.ts'
import { clean } from '../shell/table.ts'
import { listVolumes, type ServiceVolume } from './scheduler.ts'

export interface Volume {
  readonly id: string
  readonly role: string
  readonly agentId: string
  readonly hostname: string
  readonly sizeMb: number
  /** Absent if no registered agent has the volume. */
  readonly holding?: Holding
  /** Absent if the volume is not the scheduler's. */
  readonly managed?: ServiceVolume
}

export interface Inventory {
  readonly leader: Server
  /** Absent if none runs, or if it has no `/v2/volumes`. */
  readonly scheduler: Server | undefined
  readonly volumes: readonly Volume[]
}

export type InventoryFlags = Masters & { readonly marathon?: string | undefined }

export async function inventoryOf(flags: InventoryFlags): Promise<Inventory> {
  const leader = await findLeader(flags)
  const { holdings } = await readFromMaster(leader, '/holdings', Holdings)
  const found = await schedulerVolumes(flags)
  return { leader, scheduler: found?.scheduler, volumes: merged(holdings, found?.volumes ?? []) }
}

async function schedulerVolumes(
  flags: InventoryFlags,
): Promise<{ scheduler: Server; volumes: readonly ServiceVolume[] } | undefined> {
  try {
    const scheduler = await findMarathon(flags)
    const volumes = await listVolumes(scheduler)
    return volumes && { scheduler, volumes }
  } catch (error) {
    if (!(error instanceof UserError)) throw error
    if (error.code === 'not_found') return undefined
    process.stderr.write(`${clean(`The volumes of services are unknown. ${messageOf(error)}`)}\n`)
    return undefined
  }
}

function merged(holdings: readonly Holding[], managed: readonly ServiceVolume[]): Volume[] {
  const held = holdings.flatMap((holding): Volume[] => {
    const { volume: id, role, agent_id: agentId, hostname, amounts = {} } = holding
    if (id === undefined) return []
    return [{ id, role, agentId, hostname, sizeMb: amounts['disk'] ?? 0, holding }]
  })
  const ids = new Set(managed.map(({ id }) => id))
  const ofServices = managed.map((each): Volume => {
    const { id, role, agentId, host: hostname, size: sizeMb } = each
    // An agent that returns under a new id is listed twice, until its old id times out.
    const same = held.filter(volume => volume.id === id)
    const found = same.find(volume => volume.agentId === agentId) ?? same.at(-1)
    return { id, role, agentId, hostname, sizeMb, ...found, managed: each }
  })
  return [...ofServices, ...held.filter(({ id }) => !ids.has(id))]
}

/** Throws a `UserError` if there is no scheduler that manages volumes. */
export function requireScheduler({ scheduler }: Inventory): Server {
  if (scheduler) return scheduler
  throw new UserError('not_found', 'No mesos-marathon that manages volumes was found.', {
    hint: "Start or upgrade it, or pass its address: '--marathon=HOST:PORT'.",
  })
}

/** The service that mounts the volume when it runs. */
export const serviceOf = ({ managed }: Volume): string | undefined =>
  managed?.replica === null ? undefined : (managed?.appId ?? undefined)

/** Throws a `UserError` if a task on a registered agent uses the volume. */
export function requireUnused(volume: Volume, otherwise = ''): void {
  const { holding, managed } = volume
  if (!holding || !(holding.in_use || managed?.state === 'in-use')) return
  const service = serviceOf(volume)
  const stop = service
    ? `Stop the service first: 'mesos service scale ${service} 0'`
    : 'Stop its task first'
  throw new UserError('conflict', `Volume ${labelOf(volume)} is in use.`, {
    hint: `${stop}.${otherwise && ` ${otherwise}`}`,
  })
}

export const forceFlag = {
  force: flag.boolean({
    help: 'Replace the current volume even if a task on an unreachable agent may still write to it.',
    default: false,
  }),
}

/** Throws a `UserError` unless another volume can take the place of this one. */
export function requireReplaceable(volume: Volume, force: boolean): void {
  requireUnused(volume)
  if (force || !volume.managed?.unreachableTaskId) return
  throw new UserError(
    'conflict',
    `Volume ${labelOf(volume)} may still be in use: its agent is unreachable, and the task may still be running and accepting writes.`,
    {
      hint: `Make sure that the machine is off, then add '--force'. Later writes there would not be in the new volume.`,
    },
  )
}

/** `/shop/db@0`, or only the name of a volume that no replica has. */
export const fullName = ({ name, replica }: Pick<ServiceVolume, 'name' | 'replica'>): string =>
  replica === null ? name : `${name}@${replica}`

/** Names a volume in a sentence. */
export const labelOf = ({ id, hostname, managed }: Volume): string =>
  `${managed ? `'${fullName(managed)}' (${id})` : `'${id}'`} on ${hostname}`
