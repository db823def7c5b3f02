// Options of an agent's start (AgentOptions), and the context that all its message handlers share (AgentContext).

import type { Context } from '../actors/actor.ts'
import type { Metrics } from '../actors/metrics.ts'
import type { CastNames, RequestOf } from '../actors/protocol.ts'
import type { Logger, rateLimited } from '../base/log.ts'
import type { Masters } from '../detector/location.ts'
import type { MasterAgent } from '../messages/agent-registration.ts'
import type { ContainerInfo } from '../messages/container.ts'
import type { Resource } from '../messages/resource.ts'
import type { DomainInfo } from '../messages/agent.ts'
import type { Attribute } from '../messages/values.ts'
import type { Image } from '../messages/volume.ts'
import type { ExecutorTokens } from './executors/tokens.ts'
import type { Checkpoints } from './checkpoint/checkpoints.ts'
import type { PastTasks } from './checkpoint/past-tasks.ts'
import type { StoredRecord } from './checkpoint/records.ts'
import type { Recovered } from './checkpoint/recovered.ts'
import type { ContainerizerName } from './containers/spec/containerizer-names.ts'
import type { Environment } from './containers/spec/environment.ts'
import type { Isolation } from './containers/spec/isolation.ts'
import type { Processes } from './containers/spec/processes.ts'
import type { VolumeUse } from './containers/spec/volume-use.ts'
import type { Probes } from './executors/checks/probes.ts'
import type { SandboxGc } from './gc/sandbox-gc.ts'
import type { FileAttachments, SandboxFiles } from './machine/disk/sandbox-files.ts'
import type { MeasureDisk } from './machine/disk/sandbox-sizes.ts'
import type { createArchive, extractArchive } from './machine/disk/volume-archive.ts'
import type { VolumeFiles, VolumeLocation } from './machine/disk/volume-files.ts'
import type { AgentState } from './state/agent-state.ts'
import type { AgentMetrics } from './state/metrics.ts'
import type { AgentSettings } from './state/settings.ts'
import type { TaskStatusUpdateManager } from './state/task-status-update-manager.ts'

/** Access to the data in persistent volumes. */
export interface VolumeData {
  readonly uses: VolumeUse
  /** Throws a `UserError` if the data is not there. */
  readonly find: (volume: VolumeLocation) => void
  readonly measure: MeasureDisk
  readonly archive: typeof createArchive
  readonly extract: typeof extractArchive
}

/** The agent's interfaces to its machine: real in start.ts, virtual in the simulator. */
export interface AgentWorld {
  readonly processes: Processes
  /** Runs the checks of tasks. */
  readonly probes: Probes
  readonly files: SandboxFiles
  /** The directories of persistent volumes. Absent: tasks have no files. */
  readonly volumes?: VolumeFiles
  /** Absent: the agent has no `/volumes` routes. */
  readonly volumeData?: VolumeData
  /** Removes the sandboxes of ended executors. Absent: they are kept. */
  readonly gc?: SandboxGc
  /**
   * Removes the images that no container uses, except those given. Rejects with a `UserError` if one of them is no image.
   * Absent: this agent has no images.
   */
  readonly pruneImages?: (excluded: readonly Image[]) => Promise<void>
  /** Reads the names of the CNI networks. Absent: the agent has none, or they are unknown. */
  readonly listNetworks?: () => Promise<readonly string[]>
  /** Recreates those of the agent's own files that somebody has removed. Called before each launch. */
  readonly renew?: () => void
  /** Whether the agent launches test containers to find out if launches work (tasks/launch-health.ts). */
  readonly triesLaunches?: boolean
  /** Whether this process is exiting, so that all launches are refused. */
  readonly isExiting?: () => boolean
  /** Functions that add the gauges of other parts of the process to the agent's metrics. */
  readonly measures?: readonly ((metrics: Pick<Metrics, 'gauge'>) => void)[]
}

/** Settings of an agent, from its flags or a test. */
export interface AgentSetup extends AgentWorld {
  /** Addresses of the masters (the first is asked until the leader is known), or the ZooKeeper that knows the leader. */
  readonly masters: Masters
  readonly hostname: string
  /** The address and port by which others reach this agent. */
  readonly ip: string
  readonly port: number
  readonly resources: readonly Resource[]
  /** Distinguishes this machine from others that had the same address; undefined if unknown. */
  readonly machineMark?: string | undefined
  /** Names of the resources that no flag gave: their amounts are the machine's. */
  readonly detected?: readonly string[]
  /** The resources that the machine has at present, and would offer without any flag. Absent: they never change. */
  readonly machineHas?: () => Promise<readonly Resource[]>
  readonly attributes: readonly Attribute[]
  readonly domain?: DomainInfo
  readonly workDir: string
  readonly runtimeDir: string
  readonly settings: AgentSettings
  /** The flags as `/flags` and `/state` show them. */
  readonly printableFlags: Readonly<Record<string, string>>
  readonly version: string
  /** First part of every executor's environment: PATH, and `--executor_environment_variables`. */
  readonly environment: Environment
  /** The tokens by which executors prove who they are. Absent: executors get none, and have to prove nothing. */
  readonly executorTokens?: ExecutorTokens
  /** Path of the Unix socket at which executors reach this agent, beside its port. */
  readonly domainSocket?: string
  /** The account that the agent runs under. */
  readonly user: string
  /** Whether tasks run under the account that their framework names, rather than the agent's. */
  readonly switchUser: boolean
  /** The isolators that `processes` has. A task that needs another one is refused. */
  readonly isolation: Isolation
  /** The container of tasks and executors that name none. */
  readonly defaultContainer?: ContainerInfo
  /** The enabled containerizers. Default: only mesos. */
  readonly containerizers?: ReadonlySet<ContainerizerName>
  /** Path of the file with the agent's log, served as `/slave/log`. */
  readonly logFile?: string | undefined
  /**
   * Called after a shutdown request, when all tasks have terminated. The process should then exit.
   */
  readonly onShutdown?: (reason: string) => void
}

export interface AgentOptions extends AgentSetup {
  /** Writes the checkpoints from which a restarted agent recovers. */
  readonly checkpoints: Checkpoints
  /** Records ended tasks on disk. */
  readonly past: Pick<PastTasks, 'add'>
  readonly volumes: VolumeFiles
  /** Checkpoints of a previous agent process, and the remains of its containers. */
  readonly recovered?: Recovered
  /** The reservations and volumes stored in the work directory, whichever agent made them. */
  readonly stored?: StoredRecord
}

type ToMaster = (typeof MasterAgent)['entries']

/** The first argument of all of the agent's message handlers; agent.ts makes it. */
export interface AgentContext {
  readonly state: AgentState
  /** Settings, and the interfaces to the machine: processes, files, checkpoints. */
  readonly options: AgentOptions
  readonly metrics: AgentMetrics
  /** Sends each status update to the master until its scheduler has acknowledged it. */
  readonly updates: TaskStatusUpdateManager
  /** Publishes sandboxes through the `/files` endpoints. */
  readonly attachments: FileAttachments
  readonly log: Logger
  /** The agent's actor: its clock, timers, links and turns. */
  readonly actor: Context
  /** Sends a message to the master. The message is dropped while the agent is not registered. */
  sendToMaster<K extends CastNames<ToMaster>>(name: K, message: RequestOf<ToMaster[K]>): void
  /** Rate-limits warnings about executors' updates to one in 10 seconds. */
  readonly limitWarnings: ReturnType<typeof rateLimited>
}
