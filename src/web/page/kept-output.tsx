// The last output of a failed task, kept by the master: shown in place of a sandbox that is gone, or whose agent is away.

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

/** The output that the master has kept. Undefined as long as the sandbox can be read, or if nothing is kept. */
export function useKept(task: Task): OutputResponse | undefined {
  const files = new URLSearchParams({ agent_id: task.slave_id, path: sandboxPath(task, '') })
  const isOver = isTerminal(task.state)
  const { problem } = useAnswer<unknown>(isOver ? `files/browse?${files}` : undefined, RETRY_MS)
  const query = new URLSearchParams({ framework: task.framework_id, task: task.id })
  // A master that does not answer says nothing about the sandbox.
  const isRefused = problem !== undefined && problem.status !== 0
  const path = isOver && isRefused ? `task/output?${query}` : undefined
  const { value } = useAnswer<OutputResponse>(path, ONCE_MS)
  return isRefused && (value?.stdout ?? value?.stderr) ? value : undefined
}

/** The file that most likely says why the task failed. */
export const fullest = ({ stderr }: OutputResponse): File => (stderr?.data ? 'stderr' : 'stdout')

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
