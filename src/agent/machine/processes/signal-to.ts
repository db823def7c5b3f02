// Sends signals to processes that may have exited.

/**
 * A negative `pid` means a process group. Does nothing if the process has exited, or belongs to another user: among the agent's own
 * processes that can only be a setuid program.
 */
export function signalTo(pid: number, name: NodeJS.Signals): void {
  try {
    process.kill(pid, name)
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    if (code !== 'ESRCH' && code !== 'EPERM') throw error
  }
}

/** Kills a child and the process group that it leads. Does nothing if the child could not be started. */
export function killGroup({ pid }: { readonly pid?: number | undefined }): void {
  if (pid !== undefined) signalTo(-pid, 'SIGKILL')
}
