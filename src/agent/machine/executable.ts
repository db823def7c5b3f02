// Whether the host lets this process run a file.

import { accessSync, constants } from 'node:fs'

/** Whether a file is a program that this process may run. */
export function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK)
    return true
  } catch {
    return false
  }
}
