// State badges: a symbol and a word, so that no meaning depends on colour.

import { stateName } from '../data/format.ts'
import { type Tone, toneMarks, toneOf } from '../data/task-state.ts'

export function StateBadge({ state }: { readonly state: string }) {
  return <Badge tone={toneOf(state)} text={stateName(state)} />
}

export function Badge({ tone, text }: { readonly tone: Tone; readonly text: string }) {
  return (
    <span class={`badge ${tone}`}>
      <span aria-hidden="true">{toneMarks[tone]}</span> {text}
    </span>
  )
}

/** The badge for the states of agents and frameworks. */
export function MemberBadge({ state }: { readonly state: string }) {
  return <Badge tone={memberTones[state] ?? 'unsure'} text={state} />
}

const memberTones: Readonly<Record<string, 'good' | 'ended' | 'waiting' | 'unsure'>> = {
  Active: 'good',
  Awaited: 'waiting',
  Completed: 'ended',
  Deactivated: 'ended',
  Drained: 'ended',
  Gone: 'ended',
  Draining: 'waiting',
  Recovered: 'waiting',
}
