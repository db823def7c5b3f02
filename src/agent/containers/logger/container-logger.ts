// A container logger decides where the output of containers goes. One process writes it to files for them: with
// logrotate-logger.ts it rotates the files, with piped-logger.ts it does not.

import type { Account } from '../../machine/accounts.ts'
import type { LaunchSpec } from '../spec/processes.ts'

/** Open descriptors for a container's standard output and error. The started process inherits them. */
export interface Outputs {
  readonly stdout: number
  readonly stderr: number
  /** Closes the agent's copies, once the process has been started or the launch has failed. */
  close(): void
}

export interface ContainerLogger {
  /** New output files belong to `owner`, or to the agent if there is none. */
  open(spec: LaunchSpec, owner: Account | undefined): Promise<Outputs>
  /** Resolves when the output of an ended container is completely in its files. */
  ended?(containerId: string): Promise<void>
  /** Called when the agent ends. The output of containers that survive the agent is still written. */
  close?(): Promise<void>
}
