// The end of the output of a service's last failed instance.

import { UserError } from '../../base/errors.ts'
import { findLeader, type Masters } from '../client/caller.ts'
import { sandboxOrSavedOutput } from '../client/saved-output.ts'
import { Sandbox } from '../client/sandbox.ts'
import { resolveTaskDetails } from '../client/task-details.ts'
import type { App } from './api.ts'

const MAX_LINES = 10
const MAX_BYTES = 4_096

/** Lines to print, each stream below a heading. If it cannot be read, a line says why. */
export async function lastOutput(masters: Masters, app: App): Promise<readonly string[]> {
  const task = app.lastTaskFailure?.taskId
  if (task === undefined) return []
  const lines: string[] = []
  try {
    const master = await findLeader(masters)
    const own = new Sandbox(() => master, await resolveTaskDetails(master, { task }))
    const sandbox = await sandboxOrSavedOutput(own, master, () => {})
    for (const stream of ['stdout', 'stderr']) {
      const size = (await sandbox.read(stream, -1, 0))?.offset ?? 0
      const end = await sandbox.read(stream, Math.max(0, size - MAX_BYTES), MAX_BYTES)
      const text = Buffer.from(end?.data ?? '', 'base64')
        .toString()
        .trimEnd()
      if (text === '') continue
      const last = text.replaceAll('\t', '    ').split(/\r?\n/).slice(-MAX_LINES)
      lines.push(`Last ${stream} of ${app.id}:`, ...last.map(line => `    ${line}`))
    }
  } catch (error) {
    if (!(error instanceof UserError)) throw error
    lines.push(`Cannot read the logs of ${app.id}: ${error.message}`)
  }
  return lines
}
