// Launches and kills that may have crossed each other, or were lost with a master. Pure.

import type { OfferOperation } from '../../messages/operation.ts'
import { instanceOfTask } from '../model/ids.ts'
import type { Instance } from '../model/instance.ts'

/** Whether a kill was sent, and no status has confirmed it. */
export const isKillUnheard = ({ goal, state, killedAtMs }: Instance): boolean =>
  goal === 'stop' &&
  killedAtMs !== undefined &&
  state !== 'TASK_KILLING' &&
  state !== 'TASK_UNREACHABLE'

/**
 * The operations that still make sense. An instance may have been stopped while it was being stored: then its kill was sent before its launch,
 * and the task would run on.
 */
export function stillWanted(
  operations: readonly OfferOperation[],
  instances: ReadonlyMap<string, Instance>,
): readonly OfferOperation[] {
  const isWanted = (taskId: string): boolean => {
    const instance = instances.get(instanceOfTask(taskId) ?? '')
    return instance?.goal === 'run' && instance.taskId === taskId
  }
  return operations.filter(
    it =>
      it.type !== 'LAUNCH' ||
      (it.launch.task_infos ?? []).every(({ task_id: { value } }) => isWanted(value)),
  )
}
