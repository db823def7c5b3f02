// Docker sends the stop signal to a container's process 1 only. If that is `sh -c`, the kernel
// drops the signal, and the server behind the shell is killed without notice when the grace period
// is over. So the agent signals the programs behind the shells itself.
//
// The shells are suspended, not terminated: the kernel kills the whole container when process 1
// exits, and a shell that ran on would start the next command of its script.

import { existsSync } from 'node:fs'
import { constants } from 'node:os'
import { isRunningProcess } from '../../machine/processes/adopted-processes.ts'
import {
  childrenOf,
  programName,
  readProcFile,
  readStat,
} from '../../machine/processes/process-table.ts'
import { signalTo } from '../../machine/processes/signal-to.ts'
import { Termination } from '../../machine/processes/termination.ts'

const SHELLS = /^(a|ba|da|k|mk|z)?sh$/

/**
 * Sends `stopSignal` to the programs behind the shell that is a container's process 1 (`first`).
 * Undefined if Docker has to send the signal: process 1 is not a shell, or traps the signal, or the
 * agent may not signal it.
 */
export function terminateBehindShell(
  first: number,
  stopSignal: string,
): Pick<Termination, 'isPending'> | undefined {
  const signal = signalNamed(stopSignal)
  if (signal === undefined || !isPlainShell(first, signal)) return undefined
  const isProcessOne = /^NSpid:(\s+\d+)+\s+1$/m.test(statusOf(first))
  if (!isProcessOne || !existsSync(`/proc/${first}/task/${first}/children`)) return undefined
  try {
    process.kill(first, 0)
  } catch {
    return undefined
  }
  const programsBehind = (pid: number): number[] => {
    if (!isPlainShell(pid, signal)) return [pid]
    signalTo(pid, 'SIGSTOP')
    return childrenOf(pid).flatMap(programsBehind)
  }
  const start = readStat(first)?.start ?? ''
  const termination = new Termination()
  termination.signal(programsBehind(first), signal)
  return {
    isPending: () => {
      // A wrapper that died of the signal has left its children to process 1.
      if (!termination.isPending() && isRunningProcess(first, start)) {
        termination.signal(programsBehind(first), signal)
      }
      return termination.isPending()
    },
  }
}

/** Reads a STOPSIGNAL: `SIGQUIT`, `QUIT` or `3`. Undefined for real-time signals. */
function signalNamed(text: string): NodeJS.Signals | undefined {
  const names = Object.keys(constants.signals) as NodeJS.Signals[]
  return names.find(name => [name, name.slice(3), `${constants.signals[name]}`].includes(text))
}

/** Whether a process is a shell without a trap for SIGTERM or `signal`. */
function isPlainShell(pid: number, signal: NodeJS.Signals): boolean {
  if (!SHELLS.test(programName(pid))) return false
  const status = statusOf(pid)
  const has = (field: string, name: NodeJS.Signals): boolean => {
    const mask = new RegExp(`^${field}:\\s*([0-9a-f]+)`, 'm').exec(status)?.[1] ?? '0'
    return ((BigInt(`0x${mask}`) >> BigInt(constants.signals[name] - 1)) & 1n) === 1n
  }
  // Even without a trap, shells catch SIGINT, and some ignore SIGQUIT.
  const isTrapped = signal !== 'SIGINT' && has('SigCgt', signal)
  return !isTrapped && !has('SigCgt', 'SIGTERM') && !has('SigIgn', 'SIGTERM')
}

const statusOf = (pid: number): string => readProcFile(`${pid}/status`)
