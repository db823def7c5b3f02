// Asking another replica for the values that it has learned.

import type { LearnedAction, Position } from '../../messages/log.ts'
import { type ReplicaRef, orUndefined } from '../members/network.ts'

/** A replica that does not answer for this long is not asked for more. */
const COPY_TIMEOUT_MS = 1_000

/**
 * Copies learned values from another replica, from `begin` up to `to`, as long as each answer brings something new.
 * `learn` takes the values, and returns the first position that is still not learned.
 */
export async function copyFrom(
  other: ReplicaRef,
  to: Position,
  begin: Position,
  learn: (actions: LearnedAction[]) => Position | Promise<Position>,
): Promise<void> {
  let from = begin
  while (from <= to) {
    const answer = await orUndefined(other.ask('fetch', { from }, { timeoutMs: COPY_TIMEOUT_MS }))
    if (!answer || answer.actions.length === 0) return
    const learnedBelow = await learn(answer.actions)
    if (learnedBelow <= from) return
    from = learnedBelow
  }
}

/**
 * Value that another replica has learned at a position; undefined if it does not answer, has not learned it, or has truncated
 * it.
 */
export async function fetchOne(
  other: ReplicaRef,
  position: Position,
): Promise<LearnedAction | undefined> {
  const limit = { timeoutMs: COPY_TIMEOUT_MS }
  const answer = await orUndefined(other.ask('fetch', { from: position }, limit))
  return answer?.actions.find(action => action.position === position)
}
