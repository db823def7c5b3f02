// The end of a failed task's output, as saved by the master. Shown if the sandbox is deleted or its
// agent is disconnected.

import type { OutputResponse } from '../../messages/history.ts'
import { formatBytes } from './format.ts'
import { isTerminal } from './task-state.ts'
import type { Task } from './state.ts'
import { plainText } from './tail.ts'
import { sandboxPath } from './timeline.ts'
import { useAnswer } from './use-answer.ts'

const ONCE_MS = 3_600_000
const RETRY_MS = 10_000

type File = 'stdout' | 'stderr'

/** Undefined while the sandbox is readable, or if the master saved no output. */
export function useKept(task: Task): ShownOutput | undefined {
  const files = new URLSearchParams({ agent_id: task.slave_id, path: sandboxPath(task, '') })
  const isOver = isTerminal(task.state)
  const { problem } = useAnswer<unknown>(isOver ? `files/browse?${files}` : undefined, RETRY_MS)
  const query = new URLSearchParams({ framework: task.framework_id, task: task.id })
  // A missing response does not mean that the sandbox is unavailable.
  const isRefused = problem !== undefined && problem.status !== 0
  const path = isOver && isRefused ? `task/output?${query}` : undefined
  const { value } = useAnswer<OutputResponse>(path, ONCE_MS)
  return isRefused && (value?.stdout ?? value?.stderr) ? value : undefined
}

/** The file that most likely explains the failure. */
export const fullest = ({ stderr }: ShownOutput): File => (stderr?.data ? 'stderr' : 'stdout')

export function KeptOutput({ kept, file }: { readonly kept: OutputResponse; readonly file: File }) {
  const end = kept[file]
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
