// After the browser's Back button, restores a view's scroll position and focuses the link that was followed. Other views start at the top.

import { useLayoutEffect, useRef } from 'preact/hooks'
import { withoutQuery } from '../data/location.ts'

/**
 * Marks the history entries that have been displayed. An entry that a link has just created has no
 * state.
 */
const SEEN = 'seen'

/** All files of a task count as one view, so that switching between them keeps the scroll position. */
const viewOf = (hash: string): string => withoutQuery(hash).split('/').slice(0, 4).join('/')

/** `hash` is the URL hash of the view being rendered. */
export function useScrollRestoration(hash: string): void {
  const before = useRef(hash)
  const heights = useRef(new Map<string, number>())
  const height = useRef(0)
  // During this render the document still shows the previous view.
  if (hash !== before.current) height.current = window.scrollY
  useLayoutEffect(() => {
    const left = before.current
    const isBack = history.state === SEEN
    before.current = hash
    history.scrollRestoration = 'manual'
    history.replaceState(SEEN, '')
    if (viewOf(left) === viewOf(hash)) return
    heights.current.set(left, height.current)
    window.scrollTo(0, isBack ? (heights.current.get(hash) ?? 0) : 0)
    const main = document.getElementById('content')
    // `main` has the focus if the user has not moved it since following a link. A focus elsewhere is left alone.
    const { activeElement } = document
    if (activeElement !== document.body && activeElement !== main) return
    const links = [...(main?.querySelectorAll('a') ?? [])]
    const link = links.find(one => isBack && one.getAttribute('href') === left)
    ;(link ?? main)?.focus({ preventScroll: true })
  }, [hash])
}
