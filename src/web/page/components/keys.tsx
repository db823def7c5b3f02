// Keyboard navigation for every page: the search key and the skip link.

import { useEffect } from 'preact/hooks'

export function useSearchKey(): void {
  useEffect(() => {
    document.addEventListener('keydown', search)
    return () => document.removeEventListener('keydown', search)
  }, [])
}

/** `/` focuses the view's first search field, unless the focus is in a form field or a dialog. */
function search(event: KeyboardEvent): void {
  if (event.key !== '/' || event.altKey || event.ctrlKey || event.metaKey) return
  const { target } = event
  if (target instanceof HTMLElement && target.matches('input, textarea, select, dialog *')) return
  const field = document.querySelector<HTMLInputElement>('main input[type=search]')
  if (!field) return
  event.preventDefault()
  field.focus()
  field.select()
}

export const SkipLink = () => (
  <a class="skip" href="#content" onClick={skipToContent}>
    Skip to content
  </a>
)

/** The URL hash selects the view, so a plain `#content` link would navigate away. */
function skipToContent(event: Event): void {
  event.preventDefault()
  document.getElementById('content')?.focus()
}
