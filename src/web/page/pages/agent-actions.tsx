// The action buttons that apply to an agent in its current state.

import { ActionButton } from '../components/confirm-dialog.tsx'
import {
  type AgentTarget,
  confirmDeactivate,
  confirmDrain,
  confirmMarkGone,
  confirmReactivate,
} from './confirmations.tsx'
import type { BrowserEnv } from '../data/browser-env.ts'

export interface AgentActionsProps extends Omit<AgentTarget, 'isDisconnected'> {
  readonly env: BrowserEnv
  /** The agent's state as its badge shows it, such as `Drained`. */
  readonly state: string
}

const OUT_OF_SERVICE = new Set(['Deactivated', 'Drained'])
const DISCONNECTED_STATES = new Set(['Disconnected', 'Unreachable', 'Awaited'])

export function AgentActions({ env, state, ...agent }: AgentActionsProps) {
  if (state === 'Gone') return null
  const target = { ...agent, isDisconnected: DISCONNECTED_STATES.has(state) }
  const isOut = OUT_OF_SERVICE.has(state)
  return (
    <div class="actions">
      {isOut && (
        <ActionButton env={env} title="Reactivate" confirm={() => confirmReactivate(target)} />
      )}
      {state !== 'Drained' && state !== 'Draining' && (
        <ActionButton env={env} title="Drain" confirm={() => confirmDrain(target)} />
      )}
      {!isOut && state !== 'Draining' && (
        <ActionButton env={env} title="Deactivate" confirm={() => confirmDeactivate(target)} />
      )}
      <ActionButton env={env} title="Mark gone" confirm={() => confirmMarkGone(target)} />
    </div>
  )
}
