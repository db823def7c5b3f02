// Common base of the agent's own executors. They are actors in the agent's process, and talk with the agent as executors of
// frameworks do.

import { Actor } from '../../actors/actor.ts'
import type { Pid } from '../../actors/pid.ts'
import { type Served, serve } from '../../actors/protocol.ts'
import { type ExecutorEvent, ExecutorEvents } from '../../messages/executor-api.ts'
import { ExecutorClient } from '../../messages/executor-client.ts'
import type { FrameworkInfo } from '../../messages/framework.ts'
import type { ExecutorInfo, TaskInfo } from '../../messages/task.ts'
import type { Environment } from '../containers/spec/environment.ts'
import type { Processes } from '../containers/spec/processes.ts'
import type { TaskKill } from '../state/agent-state.ts'
import type { Probes } from './checks/probes.ts'
import type { ContainerSettings } from './container-of.ts'

export interface BuiltInExecutorOptions {
  readonly agent: Pid
  readonly framework: FrameworkInfo
  readonly executor: ExecutorInfo
  readonly containerId: string
  readonly sandbox: string
  readonly environment: Environment
  readonly processes: Processes
  readonly switching: ContainerSettings
  readonly probes: Probes
  /** The tasks outlive the agent, because their framework checkpoints. */
  readonly survives?: boolean
}

type Acknowledged = Extract<ExecutorEvent, { type: 'ACKNOWLEDGED' }>['acknowledged']

export abstract class BuiltInExecutor<O extends BuiltInExecutorOptions> extends Actor {
  protected readonly options: O

  constructor(options: O) {
    super()
    this.options = options
  }

  protected override initialize(): void {
    this.link(this.options.agent)
    this.agent.subscribe()
  }

  /** The agent has ended: an executor is linked to nobody else. */
  protected override exited(): void {
    this.terminate()
  }

  /** Messages of the agent; each subclass has these in its `serves`. */
  protected serveAgent(): Served {
    return serve(ExecutorEvents, { event: event => this.#event(event) })
  }

  /** Client for calls to the agent. */
  protected get agent(): ExecutorClient {
    const { agent, executor, framework } = this.options
    return new ExecutorClient(this.context, agent, executor.executor_id, framework.id)
  }

  /** Runs one task, or the tasks of a group. */
  protected abstract launch(tasks: readonly TaskInfo[]): Promise<void>
  protected abstract kill(kill: TaskKill): void
  /** The agent has confirmed an update. */
  protected abstract acknowledged(acknowledged: Acknowledged): void
  /** End all tasks, then the executor. */
  protected abstract shutdown(): void

  #event(event: ExecutorEvent): Promise<void> | void {
    switch (event.type) {
      case 'LAUNCH':
        return this.launch([event.launch.task])
      case 'LAUNCH_GROUP':
        return this.launch(event.launch_group.task_group.tasks ?? [])
      case 'KILL':
        return this.kill(event.kill)
      case 'ACKNOWLEDGED':
        return this.acknowledged(event.acknowledged)
      case 'SHUTDOWN':
        return this.shutdown()
      case 'ERROR':
        return this.terminate()
      case 'SUBSCRIBED':
      case 'MESSAGE':
      case 'HEARTBEAT':
        return
    }
  }
}
