// Messages of the master about whole frameworks: a framework has a new FrameworkInfo, or was removed.

import { messageOf } from '../../base/errors.ts'
import type { ShutdownFramework, UpdateFramework } from '../../messages/agent-registration.ts'
import type { AgentContext } from '../context.ts'
import type { AgentFramework } from '../state/agent-state.ts'
import { removeExecutor, removeFrameworkIfIdle } from './cleanup.ts'
import { endExecutor } from './end-executor.ts'

/** The master sends this whenever a scheduler subscribes. The new FrameworkInfo is saved if the framework checkpoints. */
export function updateFramework(
  { log, options, state, updates }: AgentContext,
  { framework: info }: UpdateFramework,
): void {
  if (info.id) updates.sendAgain(info.id.value)
  const framework = info.id && state.framework(info.id.value)
  if (!framework) return
  framework.info = info
  if (!info.checkpoint || framework.executors.size === 0) return
  options.checkpoints.framework(state.agentId!, info).catch((error: unknown) => {
    const fields = { framework_id: info.id?.value, error: messageOf(error) }
    log.warn(fields, 'failed to checkpoint framework info')
  })
}

/** The framework is gone: the agent ends its executors, and sends none of its updates any more. */
export function shutdownFramework(a: AgentContext, { framework_id }: ShutdownFramework): void {
  const framework = a.state.framework(framework_id.value)
  // There may be updates without the framework: of tasks that the agent refused, or did not know.
  a.updates.forget(framework_id.value)
  if (!framework || framework.state === 'TERMINATING') return
  a.log.info({ framework_id: framework.id }, 'framework removed; shutting down its executors')
  endFramework(a, framework)
}

/** Ends the executors of a framework. When the last has ended, the framework becomes a completed one. */
export function endFramework(a: AgentContext, framework: AgentFramework): void {
  framework.state = 'TERMINATING'
  framework.refused.clear()
  for (const executor of [...framework.executors.values()]) {
    if (executor.state === 'TERMINATED') removeExecutor(a, executor)
    else endExecutor(a, executor)
  }
  removeFrameworkIfIdle(a, framework)
}
