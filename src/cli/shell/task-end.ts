// How a task ended: in words, and as an exit status. Pure.

import { exitCodeOf, parseWaitStatus } from '../../agent/machine/processes/wait-status.ts'
import { largestIn } from '../../messages/largest-processes.ts'
import { clean } from './table.ts'

interface Ended {
  readonly state?: string
  readonly message?: string | undefined
  readonly reason?: string | undefined
}

const SIGNAL_BITS = 0x7f
const SIGNAL_BASE = 128
/** Exit status if the program did not run, or its result is unknown. `docker run` uses the same. */
export const NOT_RUN = 125

/** The exit status of the task's program, as a shell reports it. */
export function taskExitStatus({ state, message = '' }: Ended): number {
  if (state === 'TASK_FINISHED') return 0
  const status = parseWaitStatus(message)
  return status === undefined ? NOT_RUN : shellStatus(status)
}

/** Converts a wait status to the value that a shell puts in `$?`. */
export const shellStatus = (waitStatus: number): number =>
  exitCodeOf(waitStatus) ?? SIGNAL_BASE + (waitStatus & SIGNAL_BITS)

/** `Task 'web.1' is TASK_FAILED: Command exited with status 3`. */
export function endText(id: string, end: Ended): string {
  const why = whyEnded(end)
  return clean(`Task '${id}' is ${end.state}${why ? `: ${why}` : ''}`)
}

/** The first line of the message, and which processes were largest if the task ran out of memory. The rest of the message is meant for programs. */
export function whyEnded({ message = '', reason = '' }: Ended): string {
  const [why = ''] = message.split('\n')
  const largest = largestIn(message)
  return (why || reason) + (largest === undefined ? '' : ` (largest processes: ${largest})`)
}
