// Gives containers the files `stdout` and `stderr` of their sandboxes directly: the fallback of piped-logger.ts.

import { open } from 'node:fs/promises'
import { OUTPUT_FLAGS, OUTPUT_MODE } from '../../machine/disk/output-files.ts'
import type { ContainerLogger } from './container-logger.ts'

export const sandboxLogger: ContainerLogger = {
  // Creating a file on a disk may take milliseconds, so the agent's thread does not do it synchronously.
  open: async ({ stdoutPath, stderrPath }) => {
    const stdout = await open(stdoutPath, OUTPUT_FLAGS, OUTPUT_MODE)
    try {
      const stderr = await open(stderrPath, OUTPUT_FLAGS, OUTPUT_MODE)
      return {
        stdout: stdout.fd,
        stderr: stderr.fd,
        close: () => {
          for (const file of [stdout, stderr]) void file.close().catch(() => {})
        },
      }
    } catch (error) {
      await stdout.close()
      throw error
    }
  },
}
