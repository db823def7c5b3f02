// The interface through which the agent launches containers, kills their process trees and waits
// for them to exit.
//
// The containerizers implement `Processes`, and so do the simulator's virtual processes.

import type { CommandInfo } from '../../../messages/command.ts'
import type { ContainerInfo, NetworkInfo } from '../../../messages/container.ts'
import type { Labels } from '../../../messages/values.ts'
import type { Input, Outputs, WindowSize } from './program-io.ts'
import type { Amounts, ParentContainer } from './container.ts'
import type { PersistentVolume } from './persistent-volumes.ts'
import type { ContainerStatistics, Limitation } from './usage.ts'

/** A container to start. All paths are absolute, and their directories exist. */
export interface LaunchSpec {
  /** Unique: never reused. Names the container's directory in the runtime directory. */
  readonly containerId: string
  /** The program and its arguments. A program without a slash is looked up in `env`'s PATH. */
  readonly argv: readonly [string, ...string[]]
  /** The name that the program sees as its own; absent: `argv[0]`. */
  readonly argv0?: string
  /** The whole environment: none of the agent's own variables are added. */
  readonly env: Readonly<Record<string, string>>
  /** The sandbox, in which the program starts. */
  readonly cwd: string
  /** Sandbox of the parent container. */
  readonly parentSandbox?: string
  readonly parent?: ParentContainer
  /**
   * Id of the host container that this container runs inside of; `containerId` begins with that id (`JOINED`). This container ends with its
   * host, and the host's limits apply to it. `resources` can set a tighter limit.
   */
  readonly inside?: string
  /** Path of the container's root file system on the machine; absent: it shares the machine's. */
  readonly rootfs?: string
  /** Files for output. They are made if they do not exist, and appended to if they do. */
  readonly stdoutPath: string
  readonly stderrPath: string
  /** The account that the program runs under, which becomes the owner of the sandbox; absent: the agent's. */
  readonly user?: string
  /** The requested resources, and the limits above them. Isolators enforce both. */
  readonly resources?: Amounts
  readonly limits?: Partial<Amounts>
  readonly container?: ContainerInfo | undefined
  readonly volumes?: readonly PersistentVolume[]
  /** The command from which `argv` and `env` were built. An image's configuration may add to it. */
  readonly command?: CommandInfo
  /** The command whose environment configures the logger; absent: `command`. Nothing else of it is used. */
  readonly loggedAs?: CommandInfo
  /** Id of the task, if the container runs only one task. */
  readonly taskId?: string
  /** The container outlives the agent, because its framework checkpoints. */
  readonly survives?: boolean
}

/** A program to run in a container, in the container's working directory. Its output is dropped. */
export interface ExecSpec {
  readonly containerId: string
  readonly argv: readonly [string, ...string[]]
  readonly argv0?: string
  readonly env: Readonly<Record<string, string>>
  /** The command from which `argv` and `env` were built. */
  readonly command?: CommandInfo
}

/** A program to run in a container interactively, with its input and output attached. */
export interface JoinSpec extends ExecSpec {
  /** A UUID that distinguishes the program from others in the same container. */
  readonly name: string
  /** The size of the program's terminal; absent: it gets none. */
  readonly terminal?: WindowSize
}

export interface JoinedProcess extends LaunchedProcess {
  readonly input: Input
  readonly output: Outputs
}

/** Details for a task's status, in addition to the state. */
export interface Presence {
  /** The container's networks. Absent: it is on the machine's network. Empty: it has no network. */
  readonly networks?: readonly NetworkInfo[]
  /** `data` of the status TASK_RUNNING, in base64. */
  readonly data?: string
  readonly labels?: Labels
}

export interface LaunchedProcess {
  /** Id of the first process, which leads a session and a process group. 0: the process has ended, and its id is not known. */
  readonly pid: number
  readonly presence?: Presence
  /** Resolves with the wait(2) status when the process has ended and the rest of its process group has exited or been killed. Never rejects. */
  readonly exited: Promise<number>
  /** Why the program never ran; undefined if it did. Known when `exited` has resolved. */
  whyNeverRan?(): string | undefined
  /** Why the container was killed, if it exceeded a resource limit. Known when `exited` has resolved. */
  limitation?(): Limitation | undefined
}

/** A container that a previous agent process launched. */
export interface RecoverableContainer {
  readonly containerId: string
  /** This and the following fields are as in the `LaunchSpec`. */
  readonly cwd: string
  readonly user?: string
  readonly resources?: Amounts
  readonly limits?: Partial<Amounts>
  readonly container?: ContainerInfo | undefined
  readonly volumes?: readonly PersistentVolume[]
  readonly command?: CommandInfo | undefined
}

export type KillSignal = 'SIGTERM' | 'SIGKILL'

export interface Processes {
  /**
   * Starts a container. Its first process is recorded in the runtime directory before the program runs, so that the program cannot outlive
   * an agent that dies. Rejects with a `UserError` if the process could not be started.
   */
  launch(spec: LaunchSpec): Promise<LaunchedProcess>
  /** Cancels a launch, unless its process is already running. A launch may otherwise take minutes, for instance to pull an image. */
  abandon?(containerId: string): void
  /**
   * Signals a container's first process, its process group and all its descendants, also those in other groups and sessions. After
   * SIGTERM the container ends when all its processes have exited, or with SIGKILL. Does nothing if the container has ended.
   */
  killTree(pid: number, signal: KillSignal): void
  /**
   * Called once, before anything is launched. Resolves with the known containers that still run or have a recorded exit, by id. A known
   * container that is missing from the result never ran, or left no trace. All other containers left by agents of this work directory are
   * killed.
   */
  recover?(known: readonly RecoverableContainer[]): Promise<ReadonlyMap<string, LaunchedProcess>>
  /**
   * Deletes the recorded exit of a container that outlives agents. Until then every `recover` reports that exit, because the agent may die
   * between learning of the exit and checkpointing it.
   */
  forget?(containerId: string): void
  /**
   * Runs a program in a container: in the container's namespaces and cgroups, under its account, with no more privileges than the
   * container's own program has. Resolves with the program's wait(2) status, and rejects with a `UserError` if it cannot be started. `stop`
   * kills the program and its process group; processes that left the group end with the container.
   */
  exec?(spec: ExecSpec, stop: AbortSignal): Promise<number>
  /**
   * As `exec`, but interactive: input and output are attached. `killTree` kills the program and all processes that it started; they also
   * end with the container, and with the agent.
   */
  join?(spec: JoinSpec): Promise<JoinedProcess>
  /** The processes of a container; empty if it does not run, or they cannot be found. */
  pids?(containerId: string): readonly number[] | Promise<readonly number[]>
  /** Input of a container's terminal; undefined if the container does not run, or has no terminal. */
  input?(containerId: string): Input | undefined
  /** Command prefix that runs a program in a container's network; undefined if the container is on the machine's network. */
  networkEntrance?(containerId: string): readonly [string, ...string[]] | undefined
  /**
   * Keeps what a container's nested containers share (their network) until the returned function is called, even while no nested container exists.
   */
  hold?(containerId: string): () => void
  /** Sets new resources of a container, or rejects. Updates take effect in the order of the calls. */
  update?(containerId: string, resources: Amounts, limits: Partial<Amounts>): void | Promise<void>
  /** Adds persistent volumes to a running container, skipping those that it already has. Rejects with a `UserError` if a volume cannot be added. */
  addVolumes?(containerId: string, volumes: readonly PersistentVolume[]): Promise<void>
  /** Measures the resource use of all containers in one batch. Never rejects. */
  refreshUsage?(): Promise<void>
  /**
   * Resource use of a container at the last `refreshUsage`; undefined if it does not run. An unchanged result may be the same object.
   */
  usage?(containerId: string): ContainerStatistics | undefined
}

/** Separator in the id of a program or container that runs inside another container: `<outer id>..<inner name>`. */
export const JOINED = '..'

/** Default of `--recovery_timeout`: how long surviving containers may be without an agent. */
export const DEFAULT_RECOVERY_TIMEOUT_MS = 15 * 60_000

/**
 * Fetches the URIs of a container's command into its sandbox. Rejects with a `UserError` if a URI could not be fetched, or if `stop` was
 * aborted.
 */
export type SandboxFetch = (spec: LaunchSpec, stop: AbortSignal) => Promise<void>
