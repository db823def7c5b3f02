// Connections between the agent and its executors, of all kinds.

import type { Pid } from '../../actors/pid.ts'
import { ExecutorEvents } from '../../messages/executor-api.ts'
import type { AgentContext } from '../context.ts'
import type { AgentExecutor, ExecutorConnection } from '../state/agent-state.ts'

/** From now on the executor is reached over this connection. */
export function connectExecutor(executor: AgentExecutor, connection: ExecutorConnection): void {
  if (executor.connection !== connection) disconnectExecutor(executor)
  executor.connection = connection
  executor.usesHttp = connection.pid === undefined
}

/** Closes the connection to the executor, if there is one. */
export function disconnectExecutor(executor: AgentExecutor): void {
  executor.connection?.close()
  executor.connection = undefined
}

/** A connection to an executor's actor. The agent is notified when that actor ends. */
export function linkExecutor(
  { actor, state }: AgentContext,
  executor: AgentExecutor,
  pid: Pid,
): ExecutorConnection {
  if (executor.connection?.pid === pid) return executor.connection
  state.executorsByPid.set(pid, executor)
  actor.link(pid)
  const events = actor.ref(ExecutorEvents, pid)
  return {
    pid,
    tell: event => events.tell('event', event),
    close: () => {
      state.executorsByPid.delete(pid)
      actor.unlink(pid)
    },
  }
}
