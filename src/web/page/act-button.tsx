// A button that opens a confirmation dialog. The dialog describes the action, and then shows its
// outcome.

import { type ComponentChildren, render } from 'preact'
import { useEffect, useId, useRef, useState } from 'preact/hooks'
import { act, type Deed, type Outcome } from './act.ts'
import { useAnswers } from './use-answer.ts'
import type { World } from './world.ts'

export interface Question {
  readonly title: string
  /** Label of the confirming button: a verb, and how much is affected. */
  readonly verb: string
  /** Describes the effect of the action. */
  readonly says: ComponentChildren
  /** Shown on success, unless the response has a message. */
  readonly done: string
  /** Builds the request. `typed` is the content of the input field, or empty without a field. */
  deed(typed: string): Deed
  /** Adds a field for the grace period in seconds. Its placeholder describes the default. */
  readonly grace?: Field
  /** Adds a required integer field. */
  readonly count?: Field
  /** The change cannot be undone. */
  readonly isFinal?: boolean
}

interface Field {
  readonly label: string
  readonly usual: string
}

export interface ActButtonProps {
  readonly world: World
  readonly title: string
  /** Called on click, so that the dialog shows the latest numbers. */
  readonly ask: () => Question
}

export function ActButton({ world, title, ask }: ActButtonProps) {
  const answers = useAnswers()
  return (
    <button
      type="button"
      class="act"
      aria-haspopup="dialog"
      onClick={() => open(world, ask(), () => answers.renew())}
    >
      {title}…
    </button>
  )
}

/** Renders the dialog outside the views, because its subject (a task, say) may vanish from them as soon as the change is made. */
function open(world: World, question: Question, onDone: () => void): void {
  const place = document.createElement('div')
  document.body.append(place)
  const close = () => {
    render(null, place)
    place.remove()
  }
  render(<Dialog world={world} question={question} onDone={onDone} onClose={close} />, place)
}

export interface DialogProps {
  readonly world: World
  readonly question: Question
  readonly onDone: () => void
  readonly onClose: () => void
}

export function Dialog({ world, question, onDone, onClose }: DialogProps) {
  const { title, verb, says, done, grace, count, isFinal = false } = question
  const dialog = useRef<HTMLDialogElement>(null)
  const leave = useRef<HTMLButtonElement>(null)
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
    if (outcome) leave.current?.focus()
  }, [outcome])
  const submit = async (event: Event) => {
    event.preventDefault()
    if (isWaiting) return
    setWaiting(true)
    setOutcome(undefined)
    setOutcome(await act(world, question.deed(typed.trim())))
    setWaiting(false)
    onDone()
  }
  return (
    <dialog ref={dialog} class="confirm" aria-labelledby={id} onClose={onClose}>
      <form onSubmit={event => void submit(event)}>
        <h2 id={id}>{title}</h2>
        {!outcome?.isDone && says}
        {!outcome?.isDone && field !== undefined && (
          <label>
            {field.label}
            <input
              type="text"
              inputMode={count ? 'numeric' : 'decimal'}
              pattern={count ? '\\s*\\d{1,6}\\s*' : '\\s*\\d{1,9}(\\.\\d{1,3})?\\s*'}
              title={count ? 'A whole number, such as 3' : 'A number of seconds, such as 30'}
              placeholder={field.usual}
              required={count !== undefined}
              value={typed}
              onInput={event => setTyped(event.currentTarget.value)}
            />
          </label>
        )}
        <p role="status" class={outcome?.isDone === false ? 'outcome bad' : 'outcome'}>
          {isWaiting
            ? `Waiting for the ${world.peer ?? 'master'}…`
            : outcome && (outcome.text || done)}
        </p>
        <div class="choices">
          {/* The safe choice comes first, and has the focus. */}
          <button ref={leave} type="button" onClick={close} autofocus>
            {outcome?.isDone ? 'Close' : 'Cancel'}
          </button>
          {!outcome?.isDone && (
            <button type="submit" class={isFinal ? 'do final' : 'do'} disabled={isWaiting}>
              {verb}
            </button>
          )}
        </div>
      </form>
    </dialog>
  )
}
