// The hook through which components poll the server. A component re-renders when the response
// changes.

import { createContext } from 'preact'
import { useContext, useEffect, useState } from 'preact/hooks'
import { type Answer, type Answers, NOTHING } from './answers.ts'

/** Provided by the root component. */
export const AnswersContext = createContext<Answers | undefined>(undefined)

/**
 * Polls `GET path` while the page is visible. `path` is relative to the page
 * (`list/tasks?limit=50`); undefined disables the query. After `path` changes, `value` is undefined
 * until the first response.
 */
export function useAnswer<T>(path: string | undefined, everyMs = 1000): Answer<T> {
  const answers = useAnswers()
  const [, drawAnew] = useState<Answer | undefined>(undefined)
  useEffect(
    () => (path === undefined ? undefined : answers.watch(path, everyMs, drawAnew)),
    [answers, path, everyMs],
  )
  return (path === undefined ? NOTHING : answers.get(path)) as Answer<T>
}

/** For actions that need to `refresh()` the data that they changed. */
export function useAnswers(): Answers {
  const answers = useContext(AnswersContext)
  if (!answers)
    throw new Error('This component must be rendered inside the cache’s context provider.')
  return answers
}
