// A button that opens a confirmation dialog. The dialog describes the action, and then shows its
// outcome.

import { type ComponentChildren, render } from 'preact'
import { useEffect, useId, useRef, useState } from 'preact/hooks'
import { sendAction, type ActionRequest, type Outcome } from '../data/actions.ts'
import { useQueryCache } from '../data/use-query.ts'
import type { BrowserEnv } from '../data/browser-env.ts'

export interface Confirmation {
  readonly title: string
  /** Label of the confirming button: a verb, and how much is affected. */
  readonly confirmLabel: string
  /** Describes the effect of the action. */
  readonly description: ComponentChildren
  /** Shown on success, unless the response has a message. */
  readonly successText: string
  /** Builds the request. `typed` is the content of the input field, or empty without a field. */
  toRequest(typed: string): ActionRequest
  /** Adds a field for the grace period in seconds. Its placeholder describes the default. */
  readonly grace?: Field
  /** Adds a required integer field. */
  readonly count?: Field
  /** The change cannot be undone. */
  readonly isFinal?: boolean
}

interface Field {
  readonly label: string
  readonly placeholder: string
}

export interface ActionButtonProps {
  readonly env: BrowserEnv
  readonly title: string
  /** Called on click, so that the dialog shows the latest numbers. */
  readonly confirm: () => Confirmation
}

export function ActionButton({ env, title, confirm }: ActionButtonProps) {
  const cache = useQueryCache()
  return (
    <button
      type="button"
      class="act"
      aria-haspopup="dialog"
      onClick={() => open(env, confirm(), () => cache.refresh())}
    >
      {title}…
    </button>
  )
}

/** Renders the dialog outside the views, because its subject (a task, say) may vanish from them as soon as the change is made. */
function open(env: BrowserEnv, confirmation: Confirmation, onDone: () => void): void {
  const container = document.createElement('div')
  document.body.append(container)
  const close = () => {
    render(null, container)
    container.remove()
  }
  render(
    <ConfirmDialog env={env} confirmation={confirmation} onDone={onDone} onClose={close} />,
    container,
  )
}

export interface ConfirmDialogProps {
  readonly env: BrowserEnv
  readonly confirmation: Confirmation
  readonly onDone: () => void
  readonly onClose: () => void
}

export function ConfirmDialog({ env, confirmation, onDone, onClose }: ConfirmDialogProps) {
  const {
    title,
    confirmLabel,
    description,
    successText,
    grace,
    count,
    isFinal = false,
  } = confirmation
  const dialog = useRef<HTMLDialogElement>(null)
  const cancelButton = useRef<HTMLButtonElement>(null)
  const field = grace ?? count
  const [typed, setTyped] = useState('')
  const [isWaiting, setWaiting] = useState(false)
  const [outcome, setOutcome] = useState<Outcome | undefined>(undefined)
  const id = useId()
  const close = () => dialog.current?.close()
  useEffect(() => {
    dialog.current?.showModal()
    // The browser's Back button leads to another view, where the dialog does not belong.
    window.addEventListener('popstate', close)
    return () => window.removeEventListener('popstate', close)
  }, [])
  // On success the submit button disappears and the focus would be lost, so the focus moves to the closing button.
  useEffect(() => {
    if (outcome) cancelButton.current?.focus()
  }, [outcome])
  const submit = async (event: Event) => {
    event.preventDefault()
    if (isWaiting) return
    setWaiting(true)
    setOutcome(undefined)
    setOutcome(await sendAction(env, confirmation.toRequest(typed.trim())))
    setWaiting(false)
    onDone()
  }
  return (
    <dialog ref={dialog} class="confirm" aria-labelledby={id} onClose={onClose}>
      <form onSubmit={event => void submit(event)}>
        <h2 id={id}>{title}</h2>
        {!outcome?.succeeded && description}
        {!outcome?.succeeded && field !== undefined && (
          <label>
            {field.label}
            <input
              type="text"
              inputMode={count ? 'numeric' : 'decimal'}
              pattern={count ? '\\s*\\d{1,6}\\s*' : '\\s*\\d{1,9}(\\.\\d{1,3})?\\s*'}
              title={count ? 'A whole number, such as 3' : 'A number of seconds, such as 30'}
              placeholder={field.placeholder}
              required={count !== undefined}
              value={typed}
              onInput={event => setTyped(event.currentTarget.value)}
            />
          </label>
        )}
        <p role="status" class={outcome?.succeeded === false ? 'outcome bad' : 'outcome'}>
          {isWaiting
            ? `Waiting for the ${env.peer ?? 'master'}…`
            : outcome && (outcome.text || successText)}
        </p>
        <div class="choices">
          {/* The safe choice comes first, and has the focus. */}
          <button ref={cancelButton} type="button" onClick={close} autofocus>
            {outcome?.succeeded ? 'Close' : 'Cancel'}
          </button>
          {!outcome?.succeeded && (
            <button type="submit" class={isFinal ? 'do final' : 'do'} disabled={isWaiting}>
              {confirmLabel}
            </button>
          )}
        </div>
      </form>
    </dialog>
  )
}
