// When a deployment has ended successfully, every instance runs the wanted definition. That holds
// for the apps of the deployments that it has replaced too, so all apps without a deployment are
// checked.

import type { Marathon } from '../../../src/services/marathon.ts'
import { FAILING_CMD } from './service-operator.ts'

export interface DeploymentJudgeOptions {
  /** The command of a task's process; undefined if it has never started. */
  readonly commandOf: (taskId: string) => string | undefined
  /** Whether an operator may have stopped the app's deployment half way. */
  readonly mayBeStopped: (appId: string) => boolean
  readonly problem: (text: string) => void
}

/** Checks all decisions of this scheduler from now on. */
export function judgeDeployments(
  marathon: Pick<Marathon, 'services' | 'decide'>,
  { commandOf, mayBeStopped, problem }: DeploymentJudgeOptions,
): void {
  const decide = marathon.decide.bind(marathon)
  marathon.decide = () => {
    const effects = decide()
    if (!effects.events.some(({ eventType }) => eventType === 'deployment_success')) return effects
    const { state } = marathon.services
    // The rollback of a deployment that has just failed is not yet in the state.
    const deployments = [...state.deployments.values(), ...effects.failed.map(it => it.deployment)]
    for (const { appId, taskId, goal, state: taskState } of state.instances.values()) {
      if (goal !== 'run' || taskState !== 'TASK_RUNNING' || mayBeStopped(appId)) continue
      if (deployments.some(({ after }) => Object.hasOwn(after, appId))) continue
      const [actual, wanted] = [commandOf(taskId), state.tree.apps.get(appId)?.cmd]
      // A failed deployment of a new app has nothing to roll back to, and just ends.
      if (actual !== wanted && wanted !== FAILING_CMD)
        problem(`a deployment has succeeded, but ${taskId} runs '${actual}', not '${wanted}'`)
    }
    return effects
  }
}
