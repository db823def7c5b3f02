// The master's saved copy of a failed task's last output, used when its sandbox is unavailable.

import * as v from 'valibot'
import { UserError } from '../../base/errors.ts'
import type { Server } from './caller.ts'
import type { ReadFile } from './follower.ts'
import { parseJson } from './http.ts'
import { sendRequest } from './request.ts'
import { hasEnded } from './resolve.ts'
import { Sandbox } from './sandbox.ts'
import type { TaskDetails } from './task-details.ts'

const StreamTail = v.optional(v.object({ data: v.string(), total: v.number() }))
const SavedOutput = v.object({
  hostname: v.optional(v.string()),
  stdout: StreamTail,
  stderr: StreamTail,
})
type SavedOutput = v.InferOutput<typeof SavedOutput>

const STREAMS = ['stdout', 'stderr'] as const

/**
 * The sandbox or, if it is unavailable, a substitute with the saved output. `notice` then informs
 * the user.
 */
export async function sandboxOrSavedOutput(
  sandbox: Sandbox,
  master: Server,
  notice: (text: string) => void,
): Promise<Sandbox> {
  const { task } = sandbox
  if (!hasEnded(task)) return sandbox
  const reason = await unavailableReason(sandbox)
  const saved = reason === undefined ? undefined : await fetchSavedOutput(master, task)
  if (reason === undefined || !saved || !(saved.stdout || saved.stderr)) return sandbox
  notice(`${reason} Showing the end of the output as saved by the master${truncationText(saved)}.`)
  return new Sandbox(() => master, task, readerOf(saved))
}

async function unavailableReason(sandbox: Sandbox): Promise<string | undefined> {
  try {
    await sandbox.list('')
    return undefined
  } catch (error) {
    const isGone =
      error instanceof UserError && (error.code === 'unreachable' || error.code === 'not_found')
    if (isGone) return error.message
    throw error
  }
}

/** Undefined if the master has no saved output, or is too old to save any. */
async function fetchSavedOutput(
  master: Server,
  { framework_id, id }: TaskDetails,
): Promise<SavedOutput | undefined> {
  const query = new URLSearchParams({ framework: framework_id, task: id, encoding: 'base64' })
  const answer = await sendRequest(master, `/task/output?${query.toString()}`)
  const { success, output } = v.safeParse(SavedOutput, parseJson(answer.text))
  return answer.status === 200 && success ? output : undefined
}

const kilobytes = (bytes: number): string => `${Math.ceil(bytes / 1024)} KB`

const lengthOf = (data: string): number => Buffer.byteLength(data, 'base64')

/** Describes the truncated streams; empty if there are none. */
function truncationText(saved: SavedOutput): string {
  const cut = STREAMS.flatMap(name => {
    const end = saved[name]
    const length = end ? lengthOf(end.data) : 0
    return end && length < end.total
      ? [`${kilobytes(length)} of ${kilobytes(end.total)} of ${name}`]
      : []
  })
  return cut.length > 0 ? `: the last ${cut.join(' and ')}` : ''
}

function readerOf(saved: SavedOutput): ReadFile {
  const files = new Map(STREAMS.map(name => [name as string, saved[name]]))
  return (path, offset, lengthBytes) => {
    const data = files.get(path)?.data
    if (data === undefined) return Promise.resolve(undefined)
    const bytes = Buffer.from(data, 'base64')
    if (offset < 0) return Promise.resolve({ offset: bytes.length, data: '' })
    const part = bytes.subarray(offset, offset + lengthBytes)
    return Promise.resolve({ offset, data: part.toString('base64') })
  }
}
