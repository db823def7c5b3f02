// Keeps the keyboard focus at the same position in a table while rows are added and removed.

import type { RefObject } from 'preact'
import { useLayoutEffect } from 'preact/hooks'

/** The component that renders the rows must call this on every render. */
export function useRowFocus(body: RefObject<HTMLTableSectionElement | null>): void {
  // During a render the document still has the previous rows.
  const rows = [...(body.current?.rows ?? [])]
  const place = rows.findIndex(row => row.contains(document.activeElement))
  const focused = place < 0 ? undefined : (document.activeElement as HTMLElement)
  useLayoutEffect(() => {
    if (!focused || document.activeElement !== document.body) return
    const now = body.current?.rows ?? []
    const row = now[Math.min(place, now.length - 1)]
    const next = focused.isConnected ? focused : row?.querySelector<HTMLElement>('a, button')
    next?.focus({ preventScroll: true })
  })
}
