// The master's saved copy of a failed task's last output, used when its sandbox is unavailable.

import * as v from 'valibot'
import { UserError } from '../../base/errors.ts'
import type { Server } from './caller.ts'
import type { ReadFile } from './follower.ts'
import { parseJson } from './http.ts'
import { answerOf } from './http-answer.ts'
import { hasEnded } from './meant.ts'
import { Sandbox } from './sandbox.ts'
import type { WholeTask } from './whole-task.ts'

const End = v.optional(v.object({ data: v.string(), total: v.number() }))
const Kept = v.object({ hostname: v.optional(v.string()), stdout: End, stderr: End })
type Kept = v.InferOutput<typeof Kept>

const STREAMS = ['stdout', 'stderr'] as const

/**
 * The sandbox or, if it is unavailable, a substitute with the saved output. `notice` then informs
 * the user.
 */
export async function sandboxOrRest(
  sandbox: Sandbox,
  master: Server,
  notice: (text: string) => void,
): Promise<Sandbox> {
  const { task } = sandbox
  if (!hasEnded(task)) return sandbox
  const why = await whyGone(sandbox)
  const kept = why === undefined ? undefined : await keptOf(master, task)
  if (why === undefined || !kept || !(kept.stdout || kept.stderr)) return sandbox
  notice(`${why} Showing the end of the output as saved by the master${partOf(kept)}.`)
  return new Sandbox(() => master, task, readerOf(kept))
}

async function whyGone(sandbox: Sandbox): Promise<string | undefined> {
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
async function keptOf(master: Server, { framework_id, id }: WholeTask): Promise<Kept | undefined> {
  const query = new URLSearchParams({ framework: framework_id, task: id, encoding: 'base64' })
  const answer = await answerOf(master, `/task/output?${query.toString()}`)
  const { success, output } = v.safeParse(Kept, parseJson(answer.text))
  return answer.status === 200 && success ? output : undefined
}

const kilobytes = (bytes: number): string => `${Math.ceil(bytes / 1024)} KB`

const lengthOf = (data: string): number => Buffer.byteLength(data, 'base64')

/** Describes the truncated streams; empty if there are none. */
function partOf(kept: Kept): string {
  const cut = STREAMS.flatMap(name => {
    const end = kept[name]
    const length = end ? lengthOf(end.data) : 0
    return end && length < end.total
      ? [`${kilobytes(length)} of ${kilobytes(end.total)} of ${name}`]
      : []
  })
  return cut.length > 0 ? `: the last ${cut.join(' and ')}` : ''
}

function readerOf(kept: Kept): ReadFile {
  const files = new Map(STREAMS.map(name => [name as string, kept[name]]))
  return (path, offset, lengthBytes) => {
    const data = files.get(path)?.data
    if (data === undefined) return Promise.resolve(undefined)
    const bytes = Buffer.from(data, 'base64')
    if (offset < 0) return Promise.resolve({ offset: bytes.length, data: '' })
    const part = bytes.subarray(offset, offset + lengthBytes)
    return Promise.resolve({ offset, data: part.toString('base64') })
  }
}
