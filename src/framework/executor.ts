// The base class of custom executors. An executor runs tasks of its framework on one agent, in a process that the agent starts.

import { type Pid, parsePid } from '../actors/pid.ts'
import { serve } from '../actors/protocol.ts'
import { fromBase64 } from '../base/base64.ts'
import { parseDuration, seconds } from '../base/duration.ts'
import { UserError } from '../base/errors.ts'
import type { AgentInfo } from '../messages/agent.ts'
import { type ExecutorEvent, ExecutorEvents } from '../messages/executor-api.ts'
import { ExecutorClient } from '../messages/executor-client.ts'
import type { FrameworkInfo } from '../messages/framework.ts'
import type { AgentID, ExecutorID, FrameworkID, TaskID } from '../messages/ids.ts'
import type { TaskStatus } from '../messages/status.ts'
import { withinSize } from '../messages/status-size.ts'
import type { ExecutorInfo, KillPolicy, TaskInfo } from '../messages/task.ts'
import { encodeData } from './data.ts'
import { Subscriber } from './subscriber.ts'

/** Settings that the agent passes to an executor in environment variables (MESOS_…). */
export interface ExecutorEnvironment {
  readonly agent: Pid
  readonly agentId: AgentID
  readonly frameworkId: FrameworkID
  readonly executorId: ExecutorID
  /** How long the executor waits for a disconnected agent; undefined if the executor ends with the agent (no checkpointing). */
  readonly recoveryTimeoutMs: number | undefined
  /** The longest pause between two attempts to reach a disconnected agent; undefined if the agent sets no limit. */
  readonly maxRetryMs: number | undefined
  /** The time between the request to shut down and SIGKILL. */
  readonly shutdownGraceMs: number
}

/** Reads the variables. Throws a `UserError` if no agent has set them. */
export function executorEnvironment(
  variables: Readonly<Record<string, string | undefined>>,
): ExecutorEnvironment {
  const need = (name: string): string => {
    const value = variables[name]
    if (value) return value
    throw new UserError('invalid_value', `The environment variable ${name} is not set.`, {
      hint: 'This program is an executor: name it as the command of an ExecutorInfo, and an agent will start it.',
    })
  }
  const agent = parsePid(need('MESOS_SLAVE_PID'))
  if (!agent) {
    throw new UserError(
      'invalid_value',
      'MESOS_SLAVE_PID is not an address such as slave(1)@10.0.0.7:5051.',
    )
  }
  // Agents that recover set both variables for frameworks that checkpoint.
  const recovery = variables['MESOS_CHECKPOINT'] === '1' && variables['MESOS_RECOVERY_TIMEOUT']
  // A restarted agent waits this long for its executors. If each executor retries within half that time, it reconnects in time.
  const backoff = variables['MESOS_SUBSCRIPTION_BACKOFF_MAX']
  return {
    agent,
    agentId: { value: need('MESOS_SLAVE_ID') },
    frameworkId: { value: need('MESOS_FRAMEWORK_ID') },
    executorId: { value: need('MESOS_EXECUTOR_ID') },
    recoveryTimeoutMs: recovery ? parseDuration(recovery) : undefined,
    maxRetryMs: backoff ? parseDuration(backoff) / 2 : undefined,
    shutdownGraceMs: parseDuration(variables['MESOS_EXECUTOR_SHUTDOWN_GRACE_PERIOD'] ?? '5secs'),
  }
}

/** The state of a task, as an executor gives it to `update`. The other fields of the TaskStatus are filled in. */
export type StatusUpdate = Pick<TaskStatus, 'task_id' | 'state'> &
  Partial<Pick<TaskStatus, 'message' | 'reason' | 'healthy' | 'check_status' | 'labels'>> & {
    /** Bytes for the scheduler. A string is sent as UTF-8. */
    readonly data?: Uint8Array | string
  }

/**
 * How long an executor without checkpointing tries to reach its agent again: the connection may have broken while the agent
 * lives. An agent that was restarted does not know such an executor any more.
 */
const BROKEN_CONNECTION_MS = seconds(2)

/** How long a stopping executor waits for the agent to store its last updates. */
const FLUSH_TIMEOUT_MS = seconds(1)

/**
 * Runs tasks of a framework on one agent. Subclass it, override `launch` and `kill`, and hand an instance to `runExecutor`.
 * Report each task by `update`: first TASK_STARTING or TASK_RUNNING, later exactly one terminal state.
 *
 * docs/developing/frameworks.md lists all callbacks and calls.
 */
export abstract class Executor extends Subscriber {
  override readonly idPrefix: string = 'executor'
  readonly serves = [serve(ExecutorEvents, { event: (event, from) => this.#event(event, from) })]

  readonly #environment: ExecutorEnvironment
  /** Tasks of which the agent has not stored any update yet. A restarted agent may not know these tasks. */
  readonly #unknownTasks = new Map<string, TaskInfo>()
  /** Updates that the agent has not stored yet, by uuid, in the order in which they were made. */
  readonly #unacknowledged = new Map<string, TaskStatus>()
  /** The uuids of the updates that the last SUBSCRIBE contained. */
  #sentInSubscribe: ReadonlySet<string> = new Set()
  #lostAtMs: number | undefined
  #stopping = false
  #failed = true

  constructor(environment: ExecutorEnvironment) {
    super(environment.agent, environment.maxRetryMs)
    this.#environment = environment
  }

  /** Whether the executor has been stopped on request. False while it runs. */
  get succeeded(): boolean {
    return !this.#failed
  }

  // Callbacks, to be overridden.

  /** The executor is connected to its agent. Called after every subscription, and before the first `launch`. */
  protected registered(
    _executor: ExecutorInfo,
    _framework: FrameworkInfo,
    _agent: AgentInfo,
  ): void | Promise<void> {}

  /** Start this task, and report its state by `update`. */
  protected abstract launch(task: TaskInfo): void | Promise<void>

  /** Start the tasks of this group. By default `launch` is called for each of them, in order. */
  protected launchGroup(tasks: readonly TaskInfo[]): void | Promise<void> {
    for (const task of tasks) this.dispatch(() => this.launch(task))
  }

  /** Kill this task, and report TASK_KILLED when it has ended. `policy` replaces the task's own kill policy. */
  protected kill(_taskId: TaskID, _policy: KillPolicy | undefined): void | Promise<void> {}

  /** The scheduler sent bytes by `sendMessage`. Messages may be lost. */
  protected message(_data: Uint8Array): void | Promise<void> {}

  /** End all tasks within the grace period, and report their last states. The executor ends when this callback has returned. */
  protected shutdown(): void | Promise<void> {}

  /** The agent refuses this executor. The executor ends when this callback has returned. */
  protected error(message: string): void | Promise<void> {
    this.log.error({ reason: message }, 'the agent rejected this executor')
  }

  // Calls.

  /** Reports the state of a task. The update is kept, and sent again after a lost connection, until the agent has stored it. */
  update({ data, ...update }: StatusUpdate): void {
    const complete = this.#agent.statusOf({
      ...update,
      ...(data !== undefined && { data: encodeData(data) }),
      executor_id: this.#environment.executorId,
      agent_id: this.#environment.agentId,
    })
    // The state has to arrive, so text and data that are too large for the agent are cut here.
    const status = withinSize(complete)
    const { frameworkId } = this.#environment
    const fields = { task_id: status.task_id.value, framework_id: frameworkId.value }
    this.log.info({ ...fields, message: status.message }, status.state)
    this.#unacknowledged.set(complete.uuid, status)
    if (this.isSubscribed) this.#agent.update(status)
  }

  /** Sends bytes to the scheduler; a string as UTF-8. Messages may be lost, and are lost while the agent is disconnected. */
  sendMessage(data: Uint8Array | string): void {
    if (!this.isSubscribed) return
    this.#agent.message(encodeData(data))
  }

  /** Ends the executor as soon as the agent has stored all updates, and after a second at the latest. */
  stop(): void {
    this.#stopping = true
    this.#failed = false
    this.delay(Math.min(FLUSH_TIMEOUT_MS, this.#environment.shutdownGraceMs), () =>
      this.terminate(),
    )
    this.#endIfDone()
  }

  /** Called by `runExecutor` on SIGTERM, the agent's way to end an executor that it cannot reach. */
  interrupted(): void {
    this.dispatch(() => this.#shutDown())
  }

  get #agent(): ExecutorClient {
    const { executorId, frameworkId } = this.#environment
    return new ExecutorClient(this.context, this.server, executorId, frameworkId)
  }

  protected override sendSubscribe(): void {
    this.#sentInSubscribe = new Set(this.#unacknowledged.keys())
    this.#agent.subscribe({
      agent_id: this.#environment.agentId,
      // Names and ids are enough: the agent has the rest, and many complete TaskInfos may not fit into one message.
      unacknowledged_tasks: [...this.#unknownTasks.values()].map(({ name, task_id, agent_id }) => ({
        name,
        task_id,
        agent_id,
      })),
      unacknowledged_updates: [...this.#unacknowledged.values()].map(status => ({ status })),
    })
  }

  protected override connectionLost(): void | Promise<void> {
    const { recoveryTimeoutMs = BROKEN_CONNECTION_MS } = this.#environment
    this.#lostAtMs ??= this.clock.now()
    if (this.clock.now() - this.#lostAtMs < recoveryTimeoutMs) return
    this.log.warn({ agent: this.server }, 'lost the connection to the agent; shutting down')
    return this.#endAfter(this.shutdown())
  }

  /** Ends this actor when its last callback has done its work. */
  async #endAfter(callback: void | Promise<void>): Promise<void> {
    if (callback) await this.resume(callback)
    this.terminate()
  }

  #event(event: ExecutorEvent, from: Pid): void | Promise<void> {
    if (event.type === 'SUBSCRIBED') {
      if (!this.confirmSubscription(from)) return
      this.#lostAtMs = undefined
      // Send the updates that were made while SUBSCRIBE was waiting for its answer.
      for (const [uuid, status] of this.#unacknowledged) {
        if (!this.#sentInSubscribe.has(uuid)) this.#agent.update(status)
      }
      const { executor_info, framework_info, agent_info } = event.subscribed
      return this.registered(executor_info, framework_info, agent_info)
    }
    // The agent may answer SUBSCRIBE with ERROR or SHUTDOWN instead of SUBSCRIBED.
    const isAnswer = event.type === 'ERROR' || event.type === 'SHUTDOWN'
    if (!this.believes(from) && (!isAnswer || this.isSubscribed)) return
    switch (event.type) {
      case 'LAUNCH': {
        const { task } = event.launch
        this.#unknownTasks.set(task.task_id.value, task)
        return this.launch(task)
      }
      case 'LAUNCH_GROUP': {
        const tasks = event.launch_group.task_group.tasks ?? []
        for (const task of tasks) this.#unknownTasks.set(task.task_id.value, task)
        return this.launchGroup(tasks)
      }
      case 'KILL':
        return this.kill(event.kill.task_id, event.kill.kill_policy)
      case 'ACKNOWLEDGED': {
        const { task_id, uuid } = event.acknowledged
        this.#unknownTasks.delete(task_id.value)
        this.#unacknowledged.delete(uuid)
        return this.#endIfDone()
      }
      case 'MESSAGE':
        return this.message(fromBase64(event.message.data) ?? new Uint8Array())
      case 'SHUTDOWN':
        return this.#shutDown()
      case 'ERROR':
        return this.#endAfter(this.error(event.error.message))
      case 'HEARTBEAT':
        return
    }
  }

  async #shutDown(): Promise<void> {
    if (this.#stopping) return
    const result = this.shutdown()
    if (result) await this.resume(result)
    this.stop()
  }

  #endIfDone(): void {
    if (this.#stopping && this.#unacknowledged.size === 0) this.terminate()
  }
}
