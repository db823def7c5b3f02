// Reads the end of a task's output from its sandbox, through the agent.

import { AskError, type Ref } from '../../actors/protocol.ts'
import type { Files, ReadResponse } from '../../messages/files.ts'
import type { FileTail } from '../../messages/history.ts'
import { taskDirectory } from '../../messages/sandbox-path.ts'
import type { Task } from '../../messages/task.ts'
import { containerOf } from './terminated-tasks.ts'

export type FilesRef = Ref<(typeof Files)['entries']>

/** Size of the retained tail of each stream. */
export const TAIL_BYTES = 16 * 1024

const REQUEST_TIMEOUT_MS = 4_000

export interface Tails {
  readonly stdout?: FileTail
  readonly stderr?: FileTail
}

/** Reads the tails of stdout and stderr. A stream is left out if it has no file, or if the agent did not send it in time. */
export async function readTails(files: FilesRef, task: Task): Promise<Tails> {
  const directory = taskDirectory({
    frameworkId: task.framework_id.value,
    executorId: task.executor_id?.value,
    taskId: task.task_id.value,
    container: containerOf(task),
  })
  const [stdout, stderr] = await Promise.all([
    readTail(files, `${directory}/stdout`),
    readTail(files, `${directory}/stderr`),
  ])
  return { ...(stdout && { stdout }), ...(stderr && { stderr }) }
}

async function readTail(files: FilesRef, path: string): Promise<FileTail | undefined> {
  // A logger may have rotated the file just before the task ended: then the end of the old file is part of the last output.
  const old = `${path}.1`
  const [first, before] = await Promise.all([readChunk(files, path, 0), readChunk(files, old, -1)])
  if (!first) return undefined
  const { total = 0 } = first
  if (total > TAIL_BYTES) {
    const last = await readChunk(files, path, total - TAIL_BYTES)
    return last && { data: last.data, total }
  }
  const missing = TAIL_BYTES - total
  if (!before?.total || missing === 0) return { data: first.data, total }
  const rest = await readChunk(files, old, Math.max(0, before.total - missing))
  const parts = [rest?.data ?? '', first.data].map(data => Buffer.from(data, 'base64'))
  return { data: Buffer.concat(parts).toString('base64'), total: total + before.total }
}

async function readChunk(
  files: FilesRef,
  path: string,
  offset: number,
): Promise<Extract<ReadResponse, { ok: true }> | undefined> {
  try {
    const request = { path, offset, length: TAIL_BYTES, encoding: 'base64' as const }
    const response = await files.ask('read', request, { timeoutMs: REQUEST_TIMEOUT_MS })
    return response.ok ? response : undefined
  } catch (error) {
    if (error instanceof AskError) return undefined
    throw error
  }
}
