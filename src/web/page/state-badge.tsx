// A task's state as a symbol and a word. The colour only repeats what they say.

import { stateName } from './format.ts'
import { type Tone, toneMarks, toneOf } from './task-state.ts'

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

/** The same look for the states of agents and frameworks. */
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
