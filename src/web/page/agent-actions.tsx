// The action buttons that apply to an agent in its current state.

import { ActButton } from './act-button.tsx'
import { type AgentMeant, deactivating, draining, markingGone, reactivating } from './questions.tsx'
import type { World } from './world.ts'

export interface AgentActionsProps extends Omit<AgentMeant, 'isAway'> {
  readonly world: World
  /** The agent's state as its badge shows it, such as `Drained`. */
  readonly state: string
}

const OUT_OF_SERVICE = new Set(['Deactivated', 'Drained'])
const AWAY = new Set(['Disconnected', 'Unreachable', 'Awaited'])

export function AgentActions({ world, state, ...agent }: AgentActionsProps) {
  if (state === 'Gone') return null
  const meant = { ...agent, isAway: AWAY.has(state) }
  const isOut = OUT_OF_SERVICE.has(state)
  return (
    <div class="actions">
      {isOut && <ActButton world={world} title="Reactivate" ask={() => reactivating(meant)} />}
      {state !== 'Drained' && state !== 'Draining' && (
        <ActButton world={world} title="Drain" ask={() => draining(meant)} />
      )}
      {!isOut && state !== 'Draining' && (
        <ActButton world={world} title="Deactivate" ask={() => deactivating(meant)} />
      )}
      <ActButton world={world} title="Mark gone" ask={() => markingGone(meant)} />
    </div>
  )
}
