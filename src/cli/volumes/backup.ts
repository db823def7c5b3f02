// mesos volume backup.

import { rmSync } from 'node:fs'
import { open, realpath, rename, stat } from 'node:fs/promises'
import { messageOf, UserError } from '../../base/errors.ts'
import { defineFlags, flag } from '../../base/flags.ts'
import { servicesFlags } from '../client/scheduler.ts'
import { bytesText } from '../shell/units.ts'
import type { Command } from '../shell/main.ts'
import { clean } from '../shell/table.ts'
import { agentServer, download } from './agent.ts'
import { inventoryOf, labelOf, requireUnused } from './inventory.ts'
import { matchingVolumes, onlyVolume, VOLUME } from './names.ts'

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const

type Archive = AsyncIterable<Uint8Array>

const flags = defineFlags({
  ...servicesFlags,
  live: flag.boolean({
    help: 'Copy a volume that is in use. The copy may be inconsistent, and a database may not start from it.',
    default: false,
  }),
})

export const backupCommand: Command<typeof flags> = {
  name: 'mesos volume backup',
  summary: 'Back up a persistent volume as a tar archive.',
  flags,
  positionals: [VOLUME, { name: 'FILE', help: 'Write to this file instead of standard output.' }],
  examples: [
    'mesos volume backup /shop/dbdata db.tar',
    'mesos volume backup dbdata | mesos volume restore dbdata --agent=host-8',
  ],
  run: async (given, { positional: [text = '', file = '-'] }) => {
    if (file === '-' && process.stdout.isTTY) {
      throw new UserError('invalid_flags', 'Refusing to write an archive to a terminal.', {
        hint: 'Pass a FILE, or redirect standard output.',
      })
    }
    const { leader, volumes } = await inventoryOf(given)
    const volume = onlyVolume(text, matchingVolumes(text, volumes, true))
    if (!given.live) requireUnused(volume, "'--live' accepts a copy that may be inconsistent.")
    const agent = volume.holding && (await agentServer(leader, volume.agentId, given))
    if (!agent) {
      throw new UserError('unreachable', `The agent of volume ${labelOf(volume)} is not connected.`)
    }
    const archive = download(agent, volume, given.live)
    try {
      if (file === '-') await toStdout(archive)
      else {
        const size = bytesText(await toFile(archive, file))
        process.stdout.write(
          `${clean(`Volume ${labelOf(volume)} is saved in ${file} (${size}).`)}\n`,
        )
      }
    } catch (error) {
      if (error instanceof UserError) throw error
      throw new UserError('internal', `Failed to write the backup: ${messageOf(error)}.`)
    }
    return 0
  },
}

async function toStdout(archive: Archive): Promise<void> {
  // The callback of `write` gets the error too.
  process.stdout.on('error', () => {})
  for await (const chunk of archive) {
    await new Promise<void>((resolve, reject) =>
      process.stdout.write(chunk, error => (error ? reject(error) : resolve())),
    )
  }
}

/** Resolves with the size. The file gets its name when it is complete and synced. */
async function toFile(archive: Archive, file: string): Promise<number> {
  const existing = await stat(file).catch(() => undefined)
  // A device or a pipe must not be replaced.
  if (existing && !existing.isFile()) return writeAll(archive, file, false)
  const target = existing ? await realpath(file) : file
  const partial = `${target}.${process.pid}.partial`
  const interrupt = (signal: NodeJS.Signals): void => {
    rmSync(partial, { force: true })
    process.kill(process.pid, signal)
  }
  for (const signal of SIGNALS) process.once(signal, interrupt)
  try {
    const size = await writeAll(archive, partial, true)
    await rename(partial, target)
    return size
  } finally {
    for (const signal of SIGNALS) process.off(signal, interrupt)
    rmSync(partial, { force: true })
  }
}

async function writeAll(archive: Archive, path: string, isNew: boolean): Promise<number> {
  const handle = await open(path, isNew ? 'wx' : 'w', 0o600)
  try {
    let size = 0
    for await (const chunk of archive) {
      await handle.writeFile(chunk)
      size += chunk.length
    }
    if (isNew) await handle.sync()
    return size
  } finally {
    await handle.close()
  }
}
