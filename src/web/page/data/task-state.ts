// Classifies task states for display.

/** Selects the colour and symbol of a state. */
export type Tone = 'waiting' | 'good' | 'done' | 'ended' | 'bad' | 'unsure'

const tones: Readonly<Record<string, Tone>> = {
  TASK_STAGING: 'waiting',
  TASK_STARTING: 'waiting',
  TASK_RUNNING: 'good',
  TASK_KILLING: 'waiting',
  TASK_FINISHED: 'done',
  TASK_KILLED: 'ended',
  TASK_FAILED: 'bad',
  TASK_ERROR: 'bad',
  TASK_LOST: 'bad',
  TASK_DROPPED: 'bad',
  TASK_GONE: 'bad',
  TASK_GONE_BY_OPERATOR: 'bad',
  TASK_UNREACHABLE: 'unsure',
  TASK_UNKNOWN: 'unsure',
}

export function toneOf(state: string): Tone {
  return tones[state] ?? 'unsure'
}

/** Whether the task has ended, successfully or not. No more updates follow. */
export function isTerminal(state: string): boolean {
  const tone = toneOf(state)
  return tone === 'done' || tone === 'ended' || tone === 'bad'
}

export const toneMarks: Readonly<Record<Tone, string>> = {
  waiting: '◌',
  good: '●',
  done: '✓',
  ended: '■',
  bad: '✕',
  unsure: '?',
}
