// All that an agent knows: its master, frameworks, their executors, and the tasks on them. Only the agent's own turns
// change it. A bounded number of frameworks, executors and tasks that have ended are retained for display.

import type { Timer } from '../../actors/clock.ts'
import type { Pid } from '../../actors/pid.ts'
import type { Deferred } from '../../base/deferred.ts'
import { BoundedRing } from '../../base/bounded-ring.ts'
import type { AgentInfo, DrainConfig } from '../../messages/agent.ts'
import type { KillTask } from '../../messages/agent-registration.ts'
import type { ExecutorEvent } from '../../messages/executor-api.ts'
import type { FrameworkInfo } from '../../messages/framework.ts'
import type { TaskID } from '../../messages/ids.ts'
import type { TaskState, TaskStatus, TaskStatusReason } from '../../messages/status.ts'
import type { ExecutorInfo, KillPolicy, Task, TaskInfo } from '../../messages/task.ts'
import type { LaunchedProcess } from '../containers/spec/processes.ts'
import { Resources } from '../../resources/resources.ts'
import type { MasterLink } from './master-link.ts'
import { overlay, type StoredResources } from './stored-resources.ts'

/** How many completed frameworks and tasks are kept; the numbers are Mesos'. */
export const MAX_COMPLETED_FRAMEWORKS = 50
export const MAX_COMPLETED_TASKS_PER_EXECUTOR = 200

/**
 * - `REGISTERING`: the executor is being started; its tasks are queued.
 * - `RUNNING`: the executor has subscribed and gets its tasks.
 * - `TERMINATING`: the executor was asked to end, or is being killed.
 * - `TERMINATED`: the executor is gone; its record stays until the last of its tasks' updates is acknowledged.
 */
export type ExecutorState = 'REGISTERING' | 'RUNNING' | 'TERMINATING' | 'TERMINATED'

/** A status that the agent itself gives to a task. */
export interface AgentStatus {
  /** TASK_DROPPED and TASK_GONE become TASK_LOST for a framework that is not partition-aware. */
  readonly state: TaskState
  readonly reason: TaskStatusReason
  readonly message: string
  /** The resources whose limit the container exceeded. */
  readonly limitation?: TaskStatus['limitation']
}

/** Content of the event KILL, for an executor. */
export interface TaskKill {
  readonly task_id: TaskID
  readonly kill_policy?: KillPolicy | undefined
}

/** The channel over which an executor gets its events: the link to its actor, or the answer to its SUBSCRIBE over HTTP. */
export interface ExecutorConnection {
  /** The executor's actor; absent over HTTP. */
  readonly pid?: Pid
  /** Sends an event, which may be lost. */
  tell(event: ExecutorEvent): void
  /** Closes the connection. The agent is not notified of this close. */
  close(): void
}

export interface AgentExecutor {
  readonly id: string
  readonly info: ExecutorInfo
  readonly framework: AgentFramework
  /**
   * `command`: an actor in the agent's process that runs one task. `default`: an actor in the agent's process that runs task
   * groups. `custom`: a program of the framework's, in a process of its own.
   */
  readonly kind: 'command' | 'default' | 'custom'
  /** Id of the task at whose launch the master last counted the executor's resources. */
  launchedFor: string
  readonly containerId: string
  /** Path of the sandbox. */
  readonly directory: string
  state: ExecutorState
  /** Undefined while the executor is not connected. */
  connection: ExecutorConnection | undefined
  /** Whether the executor subscribed over HTTP, where each of its calls has a connection of its own. */
  usesHttp: boolean
  /** The process of a custom executor, once it is started. */
  process: LaunchedProcess | undefined
  /** Created by a caller that waits for `process`; resolved when the process has started, or the executor has ended. */
  started: Deferred<void> | undefined
  /** The wait(2) status of the process, once it has ended. The executor's last messages may still be on their way. */
  waitStatus: number | undefined
  /** Tasks that the executor has not been given yet, in the order of their launch. */
  readonly queued: Map<string, TaskInfo>
  /** Ids of the queued tasks that the executor must not be given yet: they are not on disk, or their volumes are not ready. */
  readonly unready: Set<string>
  /** For each task of a group: the ids of all tasks of that group. Kept until the task's end is acknowledged. */
  readonly groups: Map<string, readonly string[]>
  /** Tasks that the executor was given, and that have not ended. */
  readonly tasks: Map<string, Task>
  /** Tasks that have ended, but whose end the scheduler has not acknowledged. */
  readonly terminated: Map<string, Task>
  readonly completed: BoundedRing<Task>
  /** By task id: why the master killed a task without a request from its scheduler. */
  readonly whyKilled: Map<string, NonNullable<KillTask['why']>>
  /** Kills to send to the executor when it reconnects. */
  readonly kills: TaskKill[]
  /** A previous agent process launched the executor, and the executor has not subscribed to this agent yet. */
  isRecovered: boolean
  /** Whether the executor was ever given a task. */
  wasUsed: boolean
  /** Timeout for the executor to subscribe, or to end. */
  deadline: Timer | undefined
  /** Status for the executor's unfinished tasks; set when the agent knows why the executor ends. */
  finalStatus: AgentStatus | undefined
}

/** A terminated executor, retained for display. */
export interface CompletedExecutor {
  readonly id: string
  readonly info: ExecutorInfo
  readonly kind: AgentExecutor['kind']
  readonly containerId: string
  readonly directory: string
  readonly completed: readonly Task[]
}

export interface AgentFramework {
  readonly id: string
  info: FrameworkInfo
  state: 'RUNNING' | 'TERMINATING'
  readonly executors: Map<string, AgentExecutor>
  readonly completedExecutors: BoundedRing<CompletedExecutor>
  /** Refused tasks, by id: no executor has them, but the scheduler has yet to acknowledge their end. */
  readonly refused: Map<string, Task>
}

/** How the agent is being drained, and since when (ms since the epoch). */
export interface Drain {
  readonly config: DrainConfig
  readonly time_ms: number
}

/** Whether the agent is able to launch containers. Only tasks/launch-health.ts changes this. */
export interface LaunchHealth {
  /** Why nothing can be launched; undefined while launches work. */
  why: string | undefined
  /** Timer of the next test launch. */
  next: Timer | undefined
  triedAtMs: number
  /** Backoff between test launches while launches fail. */
  pauseMs: number
}

/** An executor's exit that has not been reported to the master yet. */
export interface ExecutorExit {
  readonly frameworkId: string
  readonly executorId: string
  /** As `AgentExecutor.launchedFor`. */
  readonly launchedFor: string
  readonly waitStatus: number
}

export interface AgentStateOptions {
  readonly info: AgentInfo
  readonly master: MasterLink
  readonly stored: StoredResources
  readonly startedAtMs: number
  /** How many ended executors of each framework are kept. */
  readonly maxCompletedExecutors: number
}

export class AgentState {
  /** Has no `id` until the master has given one. Its resources are those of the machine or of `--resources`. */
  info: AgentInfo
  /** Reservations and volumes. `total` combines them with the resources of `info`. */
  readonly stored: StoredResources
  readonly master: MasterLink
  readonly startedAtMs: number
  /** Undefined while the agent is in service. */
  drain: Drain | undefined
  /** Fires when the next drain delay ends. */
  drainTimer: Timer | undefined
  /** Names of the CNI networks; undefined if they are unknown. */
  networks: readonly string[] | undefined
  readonly launchHealth: LaunchHealth = {
    why: undefined,
    next: undefined,
    triedAtMs: Number.NEGATIVE_INFINITY,
    pauseMs: 0,
  }
  /** Why the agent is shutting down; undefined until then. */
  ending: string | undefined
  /** In the order in which the executors ended. */
  readonly unreportedExits: ExecutorExit[] = []
  readonly frameworks = new Map<string, AgentFramework>()
  /** In the order in which the frameworks ended. */
  readonly completedFrameworks = new Map<string, AgentFramework>()
  readonly executorsByPid = new Map<Pid, AgentExecutor>()
  /** Sandboxes of running containers that calls of the API started inside of others. */
  readonly otherSandboxes = new Set<string>()
  /** Launchers' ids of running containers that belong to no framework. */
  readonly standalone = new Set<string>()

  readonly #maxCompletedExecutors: number

  constructor({ info, master, stored, startedAtMs, maxCompletedExecutors }: AgentStateOptions) {
    this.info = info
    this.stored = stored
    this.master = master
    this.startedAtMs = startedAtMs
    this.#maxCompletedExecutors = maxCompletedExecutors
  }

  get agentId(): string | undefined {
    return this.info.id?.value
  }

  /** All that the agent offers. */
  get total(): Resources {
    return overlay(Resources.of(this.info.resources), this.stored.resources).total
  }

  framework(id: string): AgentFramework | undefined {
    return this.frameworks.get(id)
  }

  executor(frameworkId: string, executorId: string): AgentExecutor | undefined {
    return this.frameworks.get(frameworkId)?.executors.get(executorId)
  }

  /** The executor that this task is queued for, or was given to; until the task's end is acknowledged. */
  executorOf(frameworkId: string, taskId: string): AgentExecutor | undefined {
    for (const executor of this.frameworks.get(frameworkId)?.executors.values() ?? []) {
      if (knowsTask(executor, taskId)) return executor
    }
    return undefined
  }

  *executors(): IterableIterator<AgentExecutor> {
    for (const framework of this.frameworks.values()) yield* framework.executors.values()
  }

  /** Whether a container that the agent knows of works in this directory. */
  usesSandbox(path: string): boolean {
    if (this.otherSandboxes.has(path)) return true
    return [...this.executors()].some(({ directory }) => directory === path)
  }

  /** Adds a framework. One that was here before gets back its list of ended executors. */
  addFramework(id: string, info: FrameworkInfo): AgentFramework {
    const before = this.completedFrameworks.get(id)
    this.completedFrameworks.delete(id)
    const framework: AgentFramework = {
      id,
      info,
      state: 'RUNNING',
      executors: new Map(),
      completedExecutors:
        before?.completedExecutors ?? new BoundedRing(this.#maxCompletedExecutors),
      refused: new Map(),
    }
    this.frameworks.set(id, framework)
    return framework
  }

  /** Moves an executor to the completed ones. Returns the old executors that were evicted to make room. */
  completeExecutor(executor: AgentExecutor): readonly CompletedExecutor[] {
    const { id, info, kind, containerId, directory, framework } = executor
    framework.executors.delete(id)
    const completed = executor.completed.toArray()
    const dropped = framework.completedExecutors.push({
      id,
      info,
      kind,
      containerId,
      directory,
      completed,
    })
    return dropped ? [dropped] : []
  }

  /** Moves a framework to the completed ones. Returns the executors of the old framework that was evicted to make room. */
  completeFramework(framework: AgentFramework): readonly CompletedExecutor[] {
    this.frameworks.delete(framework.id)
    this.completedFrameworks.set(framework.id, framework)
    if (this.completedFrameworks.size <= MAX_COMPLETED_FRAMEWORKS) return []
    const [oldest] = this.completedFrameworks.values()
    this.completedFrameworks.delete(oldest!.id)
    return oldest!.completedExecutors.toArray()
  }
}

function knowsTask(executor: AgentExecutor, taskId: string): boolean {
  return (
    executor.queued.has(taskId) || executor.tasks.has(taskId) || executor.terminated.has(taskId)
  )
}

/** Whether the agent has nothing left to do for the framework. */
export function isIdle(framework: AgentFramework): boolean {
  return framework.executors.size === 0 && framework.refused.size === 0
}

/** Whether the executor has a task that has not ended, or whose end is not acknowledged. */
export function hasIncompleteTasks(executor: AgentExecutor): boolean {
  return executor.queued.size > 0 || executor.tasks.size > 0 || executor.terminated.size > 0
}
