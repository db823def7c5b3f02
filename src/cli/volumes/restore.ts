// mesos volume restore. A service's volume is never filled in place: a new volume is created and
// filled, and only then replaces the former one, which is kept.

import { createReadStream } from 'node:fs'
import { stat } from 'node:fs/promises'
import { megabytes } from '../../base/bytes.ts'
import { messageOf, UserError } from '../../base/errors.ts'
import { defineFlags, flag, type FlagValues } from '../../base/flags.ts'
import type { Server } from '../client/caller.ts'
import { resolveAgent } from '../client/resolve.ts'
import { servicesFlags } from '../client/scheduler.ts'
import type { Command } from '../shell/main.ts'
import { jsonFlag, show } from '../shell/output.ts'
import { clean } from '../shell/table.ts'
import { agentServer, upload, usageAt } from './agent.ts'
import { previousVolumeText } from './attach.ts'
import {
  forceFlag,
  fullName,
  type Inventory,
  inventoryOf,
  labelOf,
  requireReplaceable,
  requireScheduler,
  requireUnused,
  type Volume,
} from './inventory.ts'
import { matchingVolumes, onlyVolume, resolveSlot, VOLUME } from './names.ts'
import { attachVolume, createVolume, deleteVolume, getVolume, waitUntil } from './scheduler.ts'

/** The size that Compose files give a volume by default. */
const DEFAULT_SIZE_MB = 1_024

const flags = defineFlags({
  ...servicesFlags,
  ...jsonFlag,
  ...forceFlag,
  agent: flag.string({
    help: 'Agent to restore the volume on (ID, host name or address).',
    example: 'host-8',
    defaultText: 'the agent of the current volume',
  }),
  size: flag.bytes({
    help: 'Size of the new volume of a service.',
    example: '10GB',
    defaultText: 'enough for the current volume and FILE, or 1GB',
  }),
})
type Given = FlagValues<typeof flags>

export const restoreCommand: Command<typeof flags> = {
  name: 'mesos volume restore',
  summary:
    'Restore a persistent volume from a tar archive. A service gets a new volume, and its previous one is kept; any other volume must be empty.',
  flags,
  positionals: [VOLUME, { name: 'FILE', help: 'Read this file instead of standard input.' }],
  examples: [
    'mesos volume restore /shop/dbdata db.tar --agent=host-8',
    'zcat db.tar.gz | mesos volume restore dbdata',
  ],
  run: async (given, { positional: [text = '', file = '-'] }) => {
    if (file === '-' && process.stdin.isTTY) {
      throw new UserError('invalid_flags', 'Refusing to read an archive from a terminal.', {
        hint: 'Pass a FILE, or redirect standard input.',
      })
    }
    const inventory = await inventoryOf(given)
    const { leader, volumes } = inventory
    const agentId = given.agent && (await resolveAgent(leader, given.agent)).id
    const all = matchingVolumes(text, volumes, true)
    const matches = all.filter(each => each.managed ?? each.agentId === (agentId ?? each.agentId))
    const present = all.length > 0 || !inventory.scheduler ? onlyVolume(text, matches) : undefined
    if (present && !present.managed) await fillInPlace(given, leader, present, file)
    else await replace(given, inventory, { ...targetOf(text, present, volumes), agentId }, file)
    return 0
  },
}

async function fillInPlace(
  given: Given,
  leader: Server,
  volume: Volume,
  file: string,
): Promise<void> {
  const { id, agentId, hostname } = volume
  if (given.size !== undefined) {
    throw new UserError(
      'invalid_flags',
      `Flag '--size' applies only to volumes of services, and '${id}' is not one.`,
    )
  }
  requireUnused(volume)
  await upload(await requireAgent(leader, agentId, given), volume, await openArchive(file))
  const done = { agent_id: agentId, hostname, volume: id, state: 'restored' }
  show(given.json, done, () => `${clean(`Volume ${labelOf(volume)} is restored.`)}\n`)
}

interface Target {
  readonly slot: { readonly name: string; readonly replica: number }
  /** The volume that the new one replaces. */
  readonly former: Volume | undefined
  /** The volume whose agent and size are the defaults. */
  readonly model: Volume | undefined
  readonly agentId?: string | undefined
}

function targetOf(text: string, present: Volume | undefined, volumes: readonly Volume[]): Target {
  const { name, replica } = present?.managed ?? resolveSlot(text, volumes)
  const slot = { name, replica: replica ?? 0 }
  const [former] = matchingVolumes(fullName(slot), volumes, false)
  if (present && former && former !== present) {
    throw new UserError('invalid_value', `No replica uses volume ${labelOf(present)}.`, {
      hint: `Name the replica that gets the data, such as ${fullName(slot)}.`,
    })
  }
  return { slot, former, model: present }
}

async function replace(
  given: Given,
  inventory: Inventory,
  target: Target,
  file: string,
): Promise<void> {
  const { leader } = inventory
  const { slot, former, model } = target
  const scheduler = requireScheduler(inventory)
  const agentId = target.agentId ?? model?.holding?.agent_id
  if (agentId === undefined) {
    const why = model
      ? `The agent of volume ${labelOf(model)} is not connected.`
      : `There is no volume '${fullName(slot)}' yet.`
    throw new UserError('invalid_flags', why, { hint: "Choose an agent with '--agent=HOST'." })
  }
  if (former) requireReplaceable(former, given.force)
  const agent = await requireAgent(leader, agentId, given)
  const archive = await openArchive(file)
  const size = await sizeFor(given, leader, model, file)
  const volume = await createVolume(scheduler, { name: slot.name, agentId, size })
  const { id, host } = volume
  const stateOf = async (): Promise<string | undefined> => (await getVolume(scheduler, id))?.state
  try {
    await waitUntil(async () => (await stateOf()) !== 'creating')
    if ((await stateOf()) !== 'available') {
      throw new UserError('unavailable', `No volume of ${size} MB was created on ${host}.`, {
        hint: "The agent needs that much free disk, and must be active: 'mesos agent list --all'.",
      })
    }
    await upload(agent, volume, archive)
  } catch (error) {
    // This volume was created above and never attached, so it has nobody's data.
    await deleteVolume(scheduler, id).catch(() => {})
    throw error
  }
  const attach = `mesos volume attach '${id}' --replica=${slot.replica}`
  await attachVolume(scheduler, id, slot).catch((error: unknown) => {
    const why = `The data is restored on ${host}, but the volume is not attached: ${messageOf(error)}`
    throw new UserError('conflict', why, {
      hint: `Stop the service, then: ${attach}`,
      cause: error,
    })
  })
  show(
    given.json,
    {
      agent_id: agentId,
      hostname: host,
      volume: id,
      ...slot,
      former: former?.id,
      state: 'restored',
    },
    () =>
      `${clean(`Volume '${fullName(slot)}' is restored on ${host}.`)}\n${previousVolumeText(former)}`,
  )
}

async function requireAgent(leader: Server, agentId: string, given: Given): Promise<Server> {
  const agent = await agentServer(leader, agentId, given)
  if (agent) return agent
  throw new UserError('unreachable', `The agent ${agentId} is not connected.`)
}

/** In MiB. A volume may hold more than its size, unless its agent enforces quotas. */
async function sizeFor(
  given: Given,
  leader: Server,
  model: Volume | undefined,
  file: string,
): Promise<number> {
  const inMb = (bytes = 0): number => Math.ceil(bytes / megabytes(1))
  if (given.size !== undefined) return inMb(given.size)
  const agent = model?.holding && (await agentServer(leader, model.agentId, given))
  const bytesOf = agent && (await usageAt(agent).catch(() => undefined))
  const fileBytes = file === '-' ? 0 : (await stat(file)).size
  return Math.max(
    model?.sizeMb ?? DEFAULT_SIZE_MB,
    inMb(model && bytesOf?.(model)),
    inMb(fileBytes),
  )
}

/** Waits for the first bytes, so that nothing is created if the input fails immediately. */
async function openArchive(file: string): Promise<AsyncIterable<Uint8Array>> {
  const name = file === '-' ? 'Standard input' : `The file ${file}`
  const input: AsyncIterable<Uint8Array> = file === '-' ? process.stdin : createReadStream(file)
  const chunks = input[Symbol.asyncIterator]()
  const read = (): Promise<IteratorResult<Uint8Array>> =>
    chunks.next().catch((error: unknown) => {
      throw new UserError('invalid_value', `${name} cannot be read: ${messageOf(error)}.`)
    })
  const first = await read()
  if (first.done) throw new UserError('invalid_value', `${name} is empty; nothing was restored.`)
  if (first.value[0] === 0x1f && first.value[1] === 0x8b) {
    throw new UserError('invalid_value', `${name} is compressed with gzip; nothing was restored.`, {
      hint: "Decompress it: 'zcat FILE | mesos volume restore VOLUME'.",
    })
  }
  return (async function* () {
    for (let next: IteratorResult<Uint8Array> = first; !next.done; next = await read())
      yield next.value
  })()
}
