// The format of a container's status file: how its program exited, as the shell that waited for the program wrote it. That shell is the
// container's init under the linux launcher (init-script.ts), and the supervisor of posix-script.ts under the posix launcher.

import { endedBySignal, exitedWith } from '../../machine/processes/wait-status.ts'

/** Exit status of an init that could not start the program. */
export const NEVER_STARTED_STATUS = 125
export const NEVER_STARTED = 'not started: '

const SIGNAL_BASE = 128
const MAX_SIGNAL = 64
/** SIGINT and SIGPIPE, of which a shell prints no message. */
const SILENT_SIGNALS: readonly number[] = [2, 13]

/** The program's wait(2) status, or why it did not start. */
export type RecordedExit = { readonly waitStatus: number } | { readonly whyNeverRan: string }

/**
 * Reads a status file; undefined if no end, or only part of one, is written. A shell reports a signal as 128 + signal, which a program may
 * also exit with. The number means a signal if the shell printed a message before the number.
 */
export function parseExit(text: string): RecordedExit | undefined {
  const match = /^(?:(.*)\n)?(\d{1,3})\n$/s.exec(text)
  if (!match) return undefined
  const words = match[1] ?? ''
  const code = Number(match[2])
  const at = words.indexOf(NEVER_STARTED)
  if (code === NEVER_STARTED_STATUS && at !== -1) {
    return { whyNeverRan: words.slice(at + NEVER_STARTED.length).split('\n')[0]! }
  }
  const signal = code - SIGNAL_BASE
  const isSignal = signal > 0 && signal <= MAX_SIGNAL
  if (isSignal && (words !== '' || SILENT_SIGNALS.includes(signal))) {
    return { waitStatus: endedBySignal(signal) }
  }
  return { waitStatus: exitedWith(code) }
}
