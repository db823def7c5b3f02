// Draining: the agent kills all its tasks, refuses new tasks (run-task.ts), and says in the updates of killed tasks that it is being
// drained (status-updates.ts).
//
// The master decides whether the agent drains. It repeats the drain config in every answer to a registration, and the config holds until
// the master changes it. The agent also checkpoints the config, so that it goes on draining if it restarts while there is no master.

import { messageOf } from '../../base/errors.ts'
import type { DrainConfig } from '../../messages/agent.ts'
import { shutdownDelayMs } from '../../messages/kill-delay.ts'
import type { KillPolicy } from '../../messages/task.ts'
import type { AgentContext } from '../context.ts'
import type { AgentExecutor, Drain } from '../state/agent-state.ts'
import { DEFAULT_KILL_GRACE_MS } from '../state/settings.ts'
import { tasksOf } from './executor-containers.ts'
import { killTask } from './kill-task.ts'

/** The master says how the agent is to be drained; `config` undefined: the agent is in service. */
export async function followDrain(a: AgentContext, config: DrainConfig | undefined): Promise<void> {
  const { actor, log, state } = a
  const before = state.drain
  if (!config && !before) return
  if (!config || !before || !isSame(config, before.config)) {
    state.drain = config && { config, time_ms: actor.clock.wall() }
    log.info({ ...config }, config ? 'told to drain' : 'back in service')
    await actor.resume(writeDown(a, state.drain))
  }
  // The master may have changed or cancelled the drain meanwhile.
  if (config && state.drain && isSame(config, state.drain.config)) await killAll(a, config)
}

/** Resumes the drain of an earlier agent. */
export async function resumeDrain(a: AgentContext): Promise<void> {
  if (a.state.drain) await killAll(a, a.state.drain.config)
}

async function writeDown(
  { log, options, state }: AgentContext,
  drain: Drain | undefined,
): Promise<void> {
  try {
    await options.checkpoints.drain(state.agentId!, drain)
  } catch (error) {
    // The master repeats the drain config, also to a restarted agent.
    log.warn({ error: messageOf(error) }, 'draining could not be written down')
  }
}

async function killAll(a: AgentContext, config: DrainConfig): Promise<void> {
  const kills = [...a.state.executors()].flatMap(executor => killsOf(executor))
  if (kills.length > 0) a.log.info({ tasks: kills.length }, 'draining: killing tasks')
  await Promise.all(
    kills.map(async ({ executor, taskId, policy: own }) => {
      const policy = policyOf(a, executor, own, config)
      await killTask(a, {
        framework_id: { value: executor.framework.id },
        task_id: { value: taskId },
        ...(policy && { kill_policy: policy }),
      })
    }),
  )
}

interface Kill {
  readonly executor: AgentExecutor
  readonly taskId: string
  readonly policy: KillPolicy | undefined
}

function killsOf(executor: AgentExecutor): Kill[] {
  return tasksOf(executor).map(({ task_id, kill_policy: policy }) => ({
    executor,
    taskId: task_id.value,
    policy,
  }))
}

/**
 * The kill policy for a drained task. Undefined means the task's own policy, which applies if it takes no longer than the drain allows. A
 * custom executor's default grace period is unknown, so its tasks without a policy get the longest time that is allowed.
 *
 * The shutdown delay is cut before the grace period: without the delay clients only try a second address, but without the grace period data
 * may be lost.
 */
function policyOf(
  { options }: AgentContext,
  { kind }: AgentExecutor,
  own: KillPolicy | undefined,
  { max_grace_period: longest }: DrainConfig,
): KillPolicy | undefined {
  if (!longest) return undefined
  const { dockerStopTimeoutMs = 0 } = options.settings
  const usualMs = Math.max(DEFAULT_KILL_GRACE_MS, dockerStopTimeoutMs)
  const usual = kind === 'custom' ? undefined : { nanoseconds: usualMs * 1e6 }
  const wanted = own?.grace_period ?? usual
  const isWithin = wanted !== undefined && wanted.nanoseconds <= longest.nanoseconds
  const grace = isWithin ? wanted : longest
  const room = longest.nanoseconds - grace.nanoseconds
  if (shutdownDelayMs(undefined, own) * 1e6 > room) {
    return { grace_period: grace, shutdown_delay: { nanoseconds: room } }
  }
  return isWithin ? undefined : { grace_period: grace }
}

function isSame(a: DrainConfig, b: DrainConfig): boolean {
  return (
    (a.mark_gone ?? false) === (b.mark_gone ?? false) &&
    a.max_grace_period?.nanoseconds === b.max_grace_period?.nanoseconds
  )
}
