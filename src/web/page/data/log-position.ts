// The log position of the historical view: its URL parameter, and the keys that change it. Pure.

import type { Past } from '../../../messages/list.ts'

export function positionIn(search: string): number | undefined {
  const text = new URLSearchParams(search).get('position') ?? ''
  return /^\d{1,15}$/.test(text) ? Number(text) : undefined
}

export function searchAt(position: number): string {
  return `?position=${position}`
}

/** The overview's path. A live master ignores the position. */
export function pathAt(position: number | undefined): string {
  return `list/overview${position === undefined ? '' : searchAt(position)}`
}

export function clamp(position: number, { first, last }: Past): number {
  return Math.min(Math.max(position, first), last)
}

/** The position after a key press. Undefined if the key does not navigate. */
export function afterKey(key: string, from: number, past: Past): number | undefined {
  const { first, last } = past
  const page = Math.max(1, Math.round((last - first) / 20))
  const steps: Readonly<Record<string, number>> = {
    ArrowLeft: -1,
    ArrowRight: 1,
    PageDown: -page,
    PageUp: page,
    Home: first - from,
    End: last - from,
  }
  const step = steps[key]
  return step === undefined ? undefined : clamp(from + step, past)
}
