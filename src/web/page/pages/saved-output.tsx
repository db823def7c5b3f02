// The end of a failed task's output, as saved by the master. Shown if the sandbox is deleted or its
// agent is disconnected.

import type { OutputResponse } from '../../../messages/history.ts'
import { formatBytes } from '../data/format.ts'
import { isTerminal } from '../data/task-state.ts'
import type { Task } from '../data/state.ts'
import { plainText } from '../data/tail.ts'
import { sandboxPath } from '../data/timeline.ts'
import { useQuery } from '../data/use-query.ts'

const RARE_POLL_MS = 3_600_000
const RETRY_MS = 10_000

type File = 'stdout' | 'stderr'

/** Undefined while the sandbox is readable, or if the master saved no output. */
export function useSavedOutput(task: Task): OutputResponse | undefined {
  const files = new URLSearchParams({ agent_id: task.slave_id, path: sandboxPath(task, '') })
  const isTerminated = isTerminal(task.state)
  const { problem } = useQuery<unknown>(
    isTerminated ? `files/browse?${files}` : undefined,
    RETRY_MS,
  )
  const query = new URLSearchParams({ framework: task.framework_id, task: task.id })
  // A missing response does not mean that the sandbox is unavailable.
  const isRefused = problem !== undefined && problem.status !== 0
  const path = isTerminated && isRefused ? `task/output?${query}` : undefined
  const { value } = useQuery<OutputResponse>(path, RARE_POLL_MS)
  return isRefused && (value?.stdout ?? value?.stderr) ? value : undefined
}

/** The file that most likely explains the failure. */
export const defaultFile = ({ stderr }: OutputResponse): File =>
  stderr?.data ? 'stderr' : 'stdout'

export function SavedOutput({
  saved,
  file,
}: {
  readonly saved: OutputResponse
  readonly file: File
}) {
  const end = saved[file]
  const text = plainText(end?.data ?? '')
  const length = new TextEncoder().encode(end?.data).length
  const isCut = end !== undefined && length < end.total
  return (
    <div class="output">
      <div class="output-head">
        <span class="output-status">
          The sandbox is unavailable. Showing the end of the output as saved by the master
          {isCut && `: the last ${formatBytes(length)} of ${formatBytes(end.total)}`}.
        </span>
      </div>
      <pre tabIndex={0} aria-label={`Saved end of ${file}`}>
        {text}
        {text === '' && <span class="none">(empty)</span>}
      </pre>
    </div>
  )
}
