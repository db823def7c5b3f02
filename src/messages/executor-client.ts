// How an executor talks to its agent. The agent's built-in executors and those of frameworks share this.

import type { Context } from '../actors/actor.ts'
import type { Pid } from '../actors/pid.ts'
import { uuidToBase64 } from '../base/base64.ts'
import { AgentExecutor, type ExecutorCall } from './executor-api.ts'
import type { ExecutorID, FrameworkID } from './ids.ts'
import type { TaskStatus } from './status.ts'

type Subscription = Extract<ExecutorCall, { type: 'SUBSCRIBE' }>['subscribe']

/** The status fields that `statusOf` fills in; the caller gives the others. */
type FilledIn = 'source' | 'timestamp' | 'uuid'

/** Sends the calls of the v1 executor API, each with the ids of the executor and its framework. */
export class ExecutorClient {
  readonly #context: Context
  readonly #agent: Pid
  readonly #ids: { readonly executor_id: ExecutorID; readonly framework_id: FrameworkID }

  constructor(
    context: Context,
    agent: Pid,
    executorId: ExecutorID,
    frameworkId: FrameworkID | undefined,
  ) {
    this.#context = context
    this.#agent = agent
    this.#ids = { executor_id: executorId, framework_id: frameworkId ?? { value: '' } }
  }

  /** `known`: the tasks and updates that the agent may not know of; nothing for an executor that has just started. */
  subscribe(known: Subscription = {}): void {
    this.#call({ type: 'SUBSCRIBE', ...this.#ids, subscribe: known })
  }

  update(status: TaskStatus): void {
    this.#call({ type: 'UPDATE', ...this.#ids, update: { status } })
  }

  /** `data`: bytes for the scheduler, in base64. */
  message(data: string): void {
    this.#call({ type: 'MESSAGE', ...this.#ids, message: { data } })
  }

  /** A new status, with a uuid and the present time. */
  statusOf(fields: Omit<TaskStatus, FilledIn>): TaskStatus & { readonly uuid: string } {
    const { clock, random } = this.#context
    return {
      ...fields,
      source: 'SOURCE_EXECUTOR',
      timestamp: clock.wall() / 1_000,
      uuid: uuidToBase64(random.uuid()),
    }
  }

  #call(call: ExecutorCall): void {
    this.#context.ref(AgentExecutor, this.#agent).tell('call', call)
  }
}
