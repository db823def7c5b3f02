// A launcher starts and kills the processes of containers. There are two: posix/posix-launcher.ts and linux/linux-launcher.ts.

import { exitedWith } from '../../machine/processes/wait-status.ts'
import { NEVER_STARTED_STATUS, type RecordedExit } from '../guard/recorded-exit.ts'
import type { LaunchPlan } from '../spec/launch-plan.ts'
import type { Mount } from '../spec/mount.ts'
import type { JoinedProcess, KillSignal, LaunchedProcess, LaunchSpec } from '../spec/processes.ts'
import type { Input } from '../spec/program-io.ts'

export interface Launcher {
  /** Creates the container's cgroups, so that isolators can set limits before anything runs. */
  prepare?(spec: LaunchSpec): void | Promise<void>
  /** Starts the container as planned. `exited` resolves before the container is cleaned up. */
  launch(spec: LaunchSpec, plan?: LaunchPlan): Promise<StartedProcess>
  /** As `Processes.recover`, for the containers with these ids. */
  recover(known: ReadonlySet<string>): Promise<ReadonlyMap<string, LaunchedProcess>>
  /** As `Processes.forget`. */
  forget(containerId: string): void
  /** As `Processes.killTree`. */
  killTree(pid: number, signal: KillSignal): void
  /** As `Processes.pids`. `pid`: the container's first process. */
  pids?(containerId: string, pid: number): readonly number[] | Promise<readonly number[]>
  /** Input of a container's terminal; undefined if the container does not run, or has no terminal. */
  input(containerId: string): Input | undefined
  /**
   * How a program enters a container; undefined if the container is not running, or still being set
   * up.
   */
  entrance(
    containerId: string,
    pid: number,
    plan: LaunchPlan,
  ): Entrance | undefined | Promise<Entrance | undefined>
  /** The command line that makes a mount for a container, to be run in its mount namespace. Absent: containers have no mount namespaces. */
  mounting?(
    mount: Mount,
    container: { readonly cwd: string; readonly plan: LaunchPlan },
  ): readonly string[]
  /**
   * Removes what is left of a container whose program has exited, or never started. Resolves when none of its processes runs any more.
   */
  release?(containerId: string): Promise<void>
  /** Kills all containers that do not survive the agent. From then on no `exited` resolves. */
  close(): Promise<void>
}

/** A started process; with its input and output if the plan attaches them to the agent. */
export type StartedProcess = LaunchedProcess & Partial<Pick<JoinedProcess, 'input' | 'output'>>

/** Additions to a program's command line and environment that make the program run in a container. */
export interface Entrance {
  readonly front: readonly string[]
  readonly env: Readonly<Record<string, string>>
  /** A process in the container's namespaces. */
  readonly pid: number
}

/**
 * A process whose exit is known when `ending` resolves. If the program never started, the exit
 * status is 125.
 */
export function processWithExit(pid: number, ending: Promise<RecordedExit>): LaunchedProcess {
  let whyNeverRan: string | undefined
  const exited = ending.then(end => {
    if ('waitStatus' in end) return end.waitStatus
    ;({ whyNeverRan } = end)
    return exitedWith(NEVER_STARTED_STATUS)
  })
  return { pid, exited, whyNeverRan: () => whyNeverRan }
}

/** The exit of a container that is never reported, because the agent shuts down first. */
export const NEVER = new Promise<never>(() => {})
